extension Duration {
  /// Rounded down, and clamped to 0 … `UInt64.max`.
  package var clampedNanoseconds: UInt64 { UInt64(clamping: attoseconds / 1_000_000_000) }
  /// Rounded down, and clamped to 0 … `Int64.max`.
  package var wholeMilliseconds: Int64 { Int64(clamping: max(attoseconds, 0) / 1_000_000_000_000_000) }
}

extension FixedWidthInteger {
  /// For a factor that is not negative: the product, or the nearest number that the type has.
  package func multipliedClamping(_ factor: Self) -> Self {
    let (product, overflow) = multipliedReportingOverflow(by: factor)
    guard overflow else { return product }
    return self < 0 ? .min : .max
  }
}

extension String {
  /// The case-folded form, used in comparisons, keys and index names.
  public var folded: String {
    let mayChange = utf8.withContiguousStorageIfAvailable { $0.contains { $0 >= 0x80 || ($0 >= 0x41 && $0 <= 0x5A) } }
    return mayChange ?? true ? lowercased() : self
  }

  /// Whether two names are the same without regard to case.
  public func isSameName(as other: String) -> Bool { self == other || folded == other.folded }
}

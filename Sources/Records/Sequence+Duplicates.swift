extension Sequence where Element: Hashable {
  /// Each element once, in order of first appearance.
  @inlinable package var withoutDuplicates: [Element] {
    var seen: Set<Element> = []
    return filter { seen.insert($0).inserted }
  }
}

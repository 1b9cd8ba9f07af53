extension Array where Element: Equatable {
  /// What remains of two arrays without the elements that both begin with and those that both end with.
  package func differingRanges(from other: Self) -> (own: Range<Int>, other: Range<Int>) {
    let shorter = Swift.min(count, other.count)
    var start = 0
    while start < shorter, self[start] == other[start] { start += 1 }
    var end = 0
    while start + end < shorter, self[count - end - 1] == other[other.count - end - 1] { end += 1 }
    return (start..<count - end, start..<other.count - end)
  }
}

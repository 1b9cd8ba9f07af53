extension Array {
  /// Binary search for the first position whose element meets a condition that all later elements meet, too; `count` if
  /// there is none.
  @inlinable package func partitionPoint(where isPast: (Element) -> Bool) -> Int {
    var low = 0
    var high = count
    while low < high {
      let middle = (low + high) / 2
      if isPast(self[middle]) { high = middle } else { low = middle + 1 }
    }
    return low
  }
}

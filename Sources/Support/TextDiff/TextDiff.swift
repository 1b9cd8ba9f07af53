import ProconsulSystem

/// The differences between two texts, line by line, in the unified format of diff.
///
/// This is a separate module so that it is optimised: the CLI module is not, and it compares thousands of texts.
package enum TextDiff {
  /// The number of unchanged lines shown around each change.
  private static let context = 3
  /// The maximum number of lines to search for the shortest edit, which takes quadratic time. Longer differences are
  /// shown as one replacement.
  private static let comparedLinesMax = 2000

  private struct Line {
    /// A space, `-` or `+`.
    var mark: Character
    /// The line's bytes, including its line break if it has one.
    var bytes: ArraySlice<UInt8>
  }

  /// The hunks of the diff, without the file header; empty if the texts are equal.
  package static func lines(from old: [UInt8], to new: [UInt8]) -> [String] {
    let values = [old, new]
    if old == new { return [] }
    guard values.allSatisfy({ !$0.contains(0) && String(validating: $0, as: UTF8.self) != nil }) else {
      return ["Binary values of \(values[0].count) and \(values[1].count) bytes differ"]
    }
    let isMarkingEnds = values.allSatisfy { !$0.isEmpty } && (values[0].last == 0x0A) != (values[1].last == 0x0A)
    return hunks(of: edits(from: split(values[0]), to: split(values[1])), isMarkingEnds: isMarkingEnds)
  }

  private static func split(_ value: [UInt8]) -> [ArraySlice<UInt8>] {
    var rest = value[...]
    var lines: [ArraySlice<UInt8>] = []
    while !rest.isEmpty {
      let end = rest.firstIndex(of: 0x0A).map { $0 + 1 } ?? rest.endIndex
      lines.append(rest[..<end])
      rest = rest[end...]
    }
    return lines
  }

  private static func edits(from old: [ArraySlice<UInt8>], to new: [ArraySlice<UInt8>]) -> [Line] {
    let start = zip(old, new).prefix { $0 == $1 }.count
    let end = zip(old[start...].reversed(), new[start...].reversed()).prefix { $0 == $1 }.count
    var removed = Set(start..<old.count - end)
    var inserted = Set(start..<new.count - end)
    if removed.count + inserted.count <= comparedLinesMax {
      // The standard library compares elements through unspecialised code, which is much faster for numbers.
      var numbers: [ArraySlice<UInt8>: Int] = [:]
      func numbered(_ lines: [ArraySlice<UInt8>]) -> [Int] {
        lines[start..<lines.count - end].map { line in
          if numbers[line] == nil { numbers[line] = numbers.count }
          return numbers[line, default: 0]
        }
      }
      let difference = numbered(new).difference(from: numbered(old))
      removed = []
      inserted = []
      for change in difference {
        switch change {
        case .remove(let offset, _, _): removed.insert(start + offset)
        case .insert(let offset, _, _): inserted.insert(start + offset)
        }
      }
    }
    var lines: [Line] = []
    var oldRest = old[...]
    var newRest = new[...]
    while !oldRest.isEmpty || !newRest.isEmpty {
      if removed.contains(oldRest.startIndex) {
        lines.append(Line(mark: "-", bytes: oldRest.removeFirst()))
      } else if inserted.contains(newRest.startIndex) {
        lines.append(Line(mark: "+", bytes: newRest.removeFirst()))
      } else {
        checkInvariant(oldRest.first == newRest.first, "a line that is neither removed nor inserted is in both texts")
        oldRest.removeFirst()
        lines.append(Line(mark: " ", bytes: newRest.removeFirst()))
      }
    }
    return lines
  }

  /// - Parameter isMarkingEnds: whether to mark a missing final line break. Most values have none, so it is marked only
  ///   if the two values differ in this.
  private static func hunks(of lines: [Line], isMarkingEnds: Bool) -> [String] {
    var ranges: [Range<Int>] = []
    for position in lines.indices where lines[position].mark != " " {
      let around = max(position - context, 0)..<min(position + context + 1, lines.count)
      let joined = ranges.last.map { $0.upperBound >= around.lowerBound } == true ? ranges.removeLast() : around
      ranges.append(joined.lowerBound..<around.upperBound)
    }
    return ranges.flatMap { range in
      func extent(without mark: Character) -> String {
        let count = lines[range].count { $0.mark != mark }
        return "\(lines[..<range.lowerBound].count { $0.mark != mark } + min(count, 1)),\(count)"
      }
      let body = lines[range].flatMap { line in
        let isComplete = line.bytes.last == 0x0A
        let text = "\(line.mark)" + String(decoding: line.bytes.dropLast(isComplete ? 1 : 0), as: UTF8.self)
        return isComplete || !isMarkingEnds ? [text] : [text, "\\ No line break at the end"]
      }
      return ["@@ -\(extent(without: "+")) +\(extent(without: "-")) @@"] + body
    }
  }
}

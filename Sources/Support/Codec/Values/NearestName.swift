extension String {
  /// The name that was most likely meant by this one; nil if none is close. Case, `-` and `_` do not count.
  package func nearest(among names: some Sequence<String>) -> String? {
    // Longer input is no typing mistake, and comparing takes quadratic time.
    guard (1...64).contains(utf8.count) else { return nil }
    let typed = significantBytes
    let tolerance =
      switch typed.count {
      case ..<3: 0
      case ..<6: 1
      case ..<12: 2
      default: 3
      }
    let ranked = names.filter { $0 != self }.compactMap { name -> (distance: Int, name: String)? in
      let known = name.significantBytes
      let distance = editDistance(typed, known)
      if distance <= tolerance { return (distance, name) }
      let isAbbreviation = typed.count >= 3 && known.starts(with: typed)
      return isAbbreviation ? (tolerance + distance, name) : nil
    }
    return ranked.min { $0 < $1 }?.name
  }

  /// `; did you mean "NAME"?` for the end of a message, or "" if no name is close.
  package func suggestion(among names: some Sequence<String>) -> String {
    nearest(among: names).map { "; did you mean \($0.goQuoted)?" } ?? ""
  }

  private var significantBytes: [UInt8] {
    lowercased().utf8.filter { $0 != UInt8(ascii: "-") && $0 != UInt8(ascii: "_") }
  }
}

/// The number of insertions, deletions, replacements and swaps of neighbours that turn one into the other.
private func editDistance(_ a: [UInt8], _ b: [UInt8]) -> Int {
  var beforeLast: [Int] = []
  var last = Array(0...b.count)
  for i in a.indices {
    var row = [i + 1]
    for j in b.indices {
      var cost = min(last[j + 1] + 1, row[j] + 1, last[j] + (a[i] == b[j] ? 0 : 1))
      if i > 0, j > 0, a[i] == b[j - 1], a[i - 1] == b[j] { cost = min(cost, beforeLast[j - 1] + 1) }
      row.append(cost)
    }
    beforeLast = last
    last = row
  }
  return last[b.count]
}

import Model

/// Formats text in aligned columns. Control characters in cells are escaped.
enum Columns {
  /// - Parameter glue: the separator between columns.
  /// - Returns: one line per row, without a trailing line break. The last cell is not padded; an empty last cell leaves only
  ///   the separator before it, as in Consul's tables.
  static func render(_ rows: [[String]], glue: String = "  ") -> String {
    let rows = rows.map { row in row.map { $0.printable() } }
    var widths: [Int] = []
    for row in rows {
      for (column, cell) in row.enumerated() {
        if column == widths.count { widths.append(0) }
        widths[column] = max(widths[column], cell.count)
      }
    }
    return rows.map { row in
      row.enumerated().map { column, cell in
        column == row.count - 1 ? cell : cell + String(repeating: " ", count: widths[column] - cell.count)
      }.joined(separator: glue)
    }.joined(separator: "\n")
  }
}

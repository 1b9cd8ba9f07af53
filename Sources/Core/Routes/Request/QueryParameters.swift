import Basics

/// A request's query parameters, in order.
package struct QueryParameters: Sendable, Equatable {
  private(set) var pairs: [(name: String, value: String)] = []

  package init() {}

  /// Nil for an invalid escape or a semicolon, which some programs treat as a separator and others do not.
  package init?(_ bytes: UnsafeRawBufferPointer) {
    for part in bytes.split(separator: UInt8(ascii: "&")) {
      guard let pair = Self.pair(UnsafeRawBufferPointer(rebasing: part)) else { return nil }
      pairs.append(pair)
    }
  }

  private static func pair(_ part: UnsafeRawBufferPointer) -> (name: String, value: String)? {
    if part.contains(UInt8(ascii: ";")) { return nil }
    let mark = part.firstIndex(of: UInt8(ascii: "="))
    let name = UnsafeRawBufferPointer(rebasing: part[..<(mark ?? part.endIndex)])
    let value = mark.map { UnsafeRawBufferPointer(rebasing: part[($0 + 1)...]) }
    guard let name = PercentEncoding.decode(name, plusIsSpace: true),
      let value = value.map({ PercentEncoding.decode($0, plusIsSpace: true) }) ?? ""
    else { return nil }
    return (name, value)
  }

  /// The raw query with token values redacted, for logs. Names are decoded first, since they can be escaped in many
  /// ways; undecodable parameters are hidden.
  static func withoutSecrets(_ query: Substring) -> String {
    query.split(separator: "&", omittingEmptySubsequences: false).map { part in
      var bytes = part
      guard let name = bytes.withUTF8({ pair(UnsafeRawBufferPointer($0)) })?.name else { return "<hidden>" }
      return name.lowercased().contains("token") ? "\(name)=<hidden>" : String(part)
    }.joined(separator: "&")
  }

  package var isEmpty: Bool { pairs.isEmpty }

  /// The first value of that name.
  package subscript(name: String) -> String? {
    for pair in pairs where pair.name == name { return pair.value }
    return nil
  }

  /// Whether the parameter is there, whatever its value.
  package func has(_ name: String) -> Bool { pairs.contains { $0.name == name } }

  /// Whether a switch that widens a write, such as `recurse`, is there and does not say no. Consul ignores the value, so
  /// that `recurse=false` deletes a whole tree.
  package func isOn(_ name: String) -> Bool {
    self[name].map { !["0", "f", "false", "no", "off"].contains($0.lowercased()) } ?? false
  }

  package func all(_ name: String) -> [String] { pairs.filter { $0.name == name }.map(\.value) }

  package static func == (a: QueryParameters, b: QueryParameters) -> Bool {
    a.pairs.elementsEqual(b.pairs) { $0 == $1 }
  }
}

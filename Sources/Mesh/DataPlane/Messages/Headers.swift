/// Header fields in their order. Names are in lower case.
struct Headers: ExpressibleByDictionaryLiteral {
  typealias Field = (name: String, value: String)

  var fields: [Field] = []

  init(dictionaryLiteral elements: (String, String)...) { for (name, value) in elements { add(name, value) } }

  /// Several values as one, separated by commas (RFC 9110 section 5.3).
  subscript(name: String) -> String? {
    get {
      var found: String?
      for index in fields.indices where fields[index].name.isExactly(name) {
        found = found.map { $0 + "," + fields[index].value } ?? fields[index].value
      }
      return found
    }
    set {
      if self[name] != nil { fields.removeAll { $0.name.isExactly(name) } }
      if let newValue { add(name, newValue) }
    }
  }

  mutating func add(_ name: String, _ value: String) { fields.append((name, value)) }

  /// Fields that are about one connection, or about where a message ends. Each side of the proxy writes its own, so that
  /// both cannot disagree (RFC 9110 section 7.6.1).
  static func isOfTransport(_ name: String) -> Bool {
    switch name.utf8.count {
    case 2: name == "te"
    case 4: name == "host"
    case 7: name == "upgrade"
    case 10: name == "connection" || name == "keep-alive"
    case 14: name == "content-length" || name == "http2-settings"
    case 16: name == "proxy-connection"
    case 17: name == "transfer-encoding"
    default: false
    }
  }
}

extension String {
  /// Byte by byte: `==` takes texts for equal that Unicode does, and services do not.
  @inline(__always) func isExactly(_ other: String) -> Bool {
    utf8.count == other.utf8.count && self == other && utf8.elementsEqual(other.utf8)
  }

  func begins(with other: String) -> Bool { utf8.starts(with: other.utf8) }
  func ends(with other: String) -> Bool { utf8.reversed().starts(with: other.utf8.reversed()) }

  @inline(__always) func allBytes(_ holds: (UInt8) -> Bool) -> Bool {
    var text = self
    return text.withUTF8 { $0.allSatisfy(holds) }
  }

  var asciiLowercased: String {
    if allBytes({ $0 &- 65 >= 26 }) { return self }
    return String(unsafeUninitializedCapacity: utf8.count) { lower in
      let count = lower.initialize(from: utf8).1
      for index in 0..<count where lower[index] &- 65 < 26 { lower[index] |= 32 }
      return count
    }
  }

  /// RFC 9110 section 5.6.2.
  var isToken: Bool {
    !isEmpty && allBytes { ($0 | 32) &- 97 < 26 || $0 &- 48 < 10 || $0 == 45 || "!#$%&'*+.^_`|~".utf8.contains($0) }
  }

  var isFieldValue: Bool { allBytes { $0 >= 32 ? $0 != 127 : $0 == 9 } }
  /// Whether it can stand between the spaces of a request line.
  var isWord: Bool { allBytes { $0 > 32 && $0 != 127 } }

  /// What stands between separators, without the white space around it.
  func elements(separatedBy separator: Unicode.Scalar = ",") -> [String] {
    utf8.split(separator: UInt8(ascii: separator)).map { part in
      var part = part.drop { $0 <= 32 }
      while let last = part.last, last <= 32 { part.removeLast() }
      return String(decoding: part, as: UTF8.self)
    }
  }

  /// What stands before and after the first separator.
  func cut(at separator: Unicode.Scalar) -> (before: String, after: String?) {
    guard let index = utf8.firstIndex(of: UInt8(ascii: separator)) else { return (self, nil) }
    return (
      String(decoding: utf8[..<index], as: UTF8.self), String(decoding: utf8[index...].dropFirst(), as: UTF8.self)
    )
  }

  func dropping(bytes count: Int) -> String { String(decoding: utf8.dropFirst(count), as: UTF8.self) }
}

import Model

/// A domain name in wire format: length-prefixed labels without the final zero byte. Case is preserved; `==` is case-sensitive,
/// ``isEqual(to:)`` is not (RFC 4343).
package struct DNSName: Hashable, Sendable {
  /// Maximum length of a label in bytes (RFC 1035, section 2.3.4).
  package static let labelMax = 63
  /// Maximum length of a name in bytes, including length bytes and the final zero.
  package static let byteMax = 255
  package static let root = DNSName(uncheckedWire: [])

  /// Length-prefixed labels without the final zero byte.
  package private(set) var wire: [UInt8]

  init(uncheckedWire wire: [UInt8]) {
    self.wire = wire
  }

  package var isRoot: Bool { wire.isEmpty }

  /// The ranges of the labels' bytes in ``wire``, leftmost first.
  package var labels: [Range<Int>] {
    var ranges: [Range<Int>] = []
    ranges.reserveCapacity(8)
    var offset = 0
    while offset < wire.count {
      let start = offset + 1
      let end = start + Int(wire[offset])
      ranges.append(start..<end)
      offset = end
    }
    return ranges
  }

  /// Prepends a label.
  /// - Returns: nil if the label is empty, or label or name are too long.
  package func prefixed(by label: some Collection<UInt8>) -> DNSName? {
    let length = label.count
    guard (1...Self.labelMax).contains(length), wire.count + length + 2 <= Self.byteMax else { return nil }
    var bytes: [UInt8] = []
    bytes.reserveCapacity(wire.count + length + 1)
    bytes.append(UInt8(length))
    bytes.append(contentsOf: label)
    bytes.append(contentsOf: wire)
    return DNSName(uncheckedWire: bytes)
  }

  /// Equality, ignoring ASCII case.
  package func isEqual(to other: DNSName) -> Bool {
    // Folding the case never changes a length byte: they end at 63, and "A" is 65.
    wire.count == other.wire.count && zip(wire, other.wire).allSatisfy { $0.asciiLowercased == $1.asciiLowercased }
  }

  /// Whether this is `ancestor` or a subdomain of it, ignoring case.
  package func isWithin(_ ancestor: DNSName) -> Bool {
    let start = wire.count - ancestor.wire.count
    guard start >= 0 else { return false }
    var offset = 0
    while offset < start { offset += 1 + Int(wire[offset]) }
    guard offset == start else { return false }
    for index in 0..<ancestor.wire.count
    where wire[start + index].asciiLowercased != ancestor.wire[index].asciiLowercased {
      return false
    }
    return true
  }
}

extension DNSName: CustomStringConvertible {
  /// Parses presentation format: labels separated by dots, with the escapes `\.` and `\DDD` (RFC 1035, section 5.1). The final
  /// dot is optional.
  /// - Throws: `DNSMessageError.invalidText` for empty or too long labels and names, and for bad escapes.
  package init(_ text: String) throws(DNSMessageError) {
    guard text != "." && !text.isEmpty else {
      self = .root
      return
    }
    var wire: [UInt8] = []
    wire.reserveCapacity(text.utf8.count + 1)
    var lengthIndex = 0
    wire.append(0)
    var bytes = text.utf8.makeIterator()
    var next = bytes.next()
    while let byte = next {
      next = bytes.next()
      switch byte {
      case UInt8(ascii: "."):
        let length = wire.count - lengthIndex - 1
        guard (1...Self.labelMax).contains(length) else { throw .invalidText(text) }
        wire[lengthIndex] = UInt8(length)
        lengthIndex = wire.count
        wire.append(0)
      case UInt8(ascii: "\\"):
        guard let first = next else { throw .invalidText(text) }
        next = bytes.next()
        guard first.isASCIIDigit else {
          wire.append(first)
          continue
        }
        guard let second = next, let third = bytes.next(), second.isASCIIDigit, third.isASCIIDigit else {
          throw .invalidText(text)
        }
        next = bytes.next()
        let code = Int(first - 48) * 100 + Int(second - 48) * 10 + Int(third - 48)
        guard let byte = UInt8(exactly: code) else { throw .invalidText(text) }
        wire.append(byte)
      default:
        wire.append(byte)
      }
    }
    let length = wire.count - lengthIndex - 1
    if length == 0 {
      wire.removeLast()
    } else {
      guard length <= Self.labelMax else { throw .invalidText(text) }
      wire[lengthIndex] = UInt8(length)
    }
    guard wire.count < Self.byteMax else { throw .invalidText(text) }
    self.init(uncheckedWire: wire)
  }

  /// Presentation format with a final dot; bytes other than printable ASCII are escaped as `\DDD`.
  package var description: String {
    guard !isRoot else { return "." }
    var text = ""
    for label in labels {
      for byte in wire[label] {
        switch byte {
        case UInt8(ascii: "."), UInt8(ascii: "\\"), UInt8(ascii: "\""), UInt8(ascii: ";"), UInt8(ascii: "("),
          UInt8(ascii: ")"), UInt8(ascii: "@"), UInt8(ascii: "$"):
          text += "\\"
          text.unicodeScalars.append(Unicode.Scalar(byte))
        case 0x21...0x7E:
          text.unicodeScalars.append(Unicode.Scalar(byte))
        default:
          let digits = String(byte)
          text += "\\" + String(repeating: "0", count: 3 - digits.count) + digits
        }
      }
      text += "."
    }
    return text
  }
}

extension DNSName {
  /// A name of literal labels that are known to be valid.
  package init(uncheckedLabels labels: StaticString...) {
    var wire: [UInt8] = []
    for label in labels {
      label.withUTF8Buffer { bytes in
        precondition((1...Self.labelMax).contains(bytes.count))
        wire.append(UInt8(bytes.count))
        wire.append(contentsOf: bytes)
      }
    }
    precondition(wire.count < Self.byteMax)
    self.init(uncheckedWire: wire)
  }

  /// Whether text, as labels separated by dots (no escapes), can precede `suffix` in a name.
  package static func canHold(labels text: String, before suffix: DNSName) -> Bool {
    let total = text.utf8.count
    guard total > 0, total + 1 + suffix.wire.count < byteMax else { return false }
    var length = 0
    for byte in text.utf8 {
      if byte == UInt8(ascii: ".") {
        guard length > 0 else { return false }
        length = 0
      } else {
        length += 1
        guard length <= labelMax else { return false }
      }
    }
    return length > 0
  }
}

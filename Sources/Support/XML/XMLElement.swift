/// An XML element (XML 1.0), as far as responses of providers need it: name, text and children. Attributes are skipped and
/// document types rejected, so that only the five standard entities exist.
package struct XMLElement: Sendable, Equatable {
  package static let sizeMax = 1 << 20
  static let depthMax = 64

  /// The name without its namespace prefix.
  package var name = ""
  /// The element's own text; "" if it is empty.
  package var text = ""
  package var children: [XMLElement] = []

  /// The first child with this name.
  package subscript(name: String) -> XMLElement? { children.first { $0.name == name } }

  /// The first descendant with this name: the names of results differ, but not their contents.
  package func first(_ name: String) -> XMLElement? {
    for child in children {
      if child.name == name { return child }
      if let found = child.first(name) { return found }
    }
    return nil
  }
}

extension XMLElement {
  /// Parses an XML document.
  ///
  /// - Throws: `.tooLarge`; `.provider` for invalid XML.
  package init(xml: [UInt8], limit: Int = sizeMax) throws(XMLError) {
    guard xml.count <= limit else { throw .tooLarge(limit: limit) }
    guard String(validating: xml, as: UTF8.self) != nil else { throw .notUTF8 }
    var reader = XMLReader(xml)
    self = try reader.document()
  }
}

private struct XMLReader {
  /// The remaining input.
  private var rest: ArraySlice<UInt8>
  /// The open elements, outermost first; the first one is the document itself.
  private var open = [XMLElement()]

  init(_ bytes: [UInt8]) {
    rest = bytes[...]
    _ = take("\u{FEFF}")
  }

  mutating func document() throws(XMLError) -> XMLElement {
    while !rest.isEmpty {
      let text = rest.prefix { $0 != UInt8(ascii: "<") }
      rest = rest[text.endIndex...]
      add(try Self.unescaped(text))
      if !rest.isEmpty { try markup() }
    }
    guard open.count == 1, open[0].children.count == 1,
      open[0].text.utf8.allSatisfy({ Self.isSpace($0) }), let root = open[0].children.first
    else { throw .malformed }
    return root
  }

  private mutating func markup() throws(XMLError) {
    if take("<!--") {
      _ = try upTo("-->")
    } else if take("<![CDATA[") {
      add(String(decoding: try upTo("]]>"), as: UTF8.self))
    } else if take("<?") {
      _ = try upTo("?>")
    } else if take("</") {
      try close(Self.name(try upTo(">")))
    } else if take("<!") {
      throw .malformed
    } else {
      rest.removeFirst()
      try begin(try tag())
    }
  }

  private mutating func begin(_ tag: ArraySlice<UInt8>) throws(XMLError) {
    let isEmpty = tag.last == UInt8(ascii: "/")
    let name = try Self.name(isEmpty ? tag.dropLast() : tag)
    guard open.count <= XMLElement.depthMax else { throw .malformed }
    open.append(XMLElement(name: name))
    if isEmpty { try close(name) }
  }

  private mutating func close(_ name: String) throws(XMLError) {
    guard open.count > 1, let element = open.popLast(), element.name == name else { throw .malformed }
    open[open.count - 1].children.append(element)
  }

  private mutating func add(_ text: String) { open[open.count - 1].text += text }

  // MARK: Bytes

  private mutating func take(_ mark: StaticString) -> Bool {
    let found = mark.withUTF8Buffer { rest.starts(with: $0) }
    if found { rest = rest.dropFirst(mark.utf8CodeUnitCount) }
    return found
  }

  /// The text before a delimiter, which is skipped.
  private mutating func upTo(_ mark: StaticString) throws(XMLError) -> ArraySlice<UInt8> {
    let all = rest
    while !rest.isEmpty {
      let end = rest.startIndex
      if take(mark) { return all[..<end] }
      rest.removeFirst()
    }
    throw .malformed
  }

  /// The content of a start tag. Attribute values may contain `>`.
  private mutating func tag() throws(XMLError) -> ArraySlice<UInt8> {
    var quote: UInt8?
    for index in rest.indices {
      let byte = rest[index]
      if let open = quote {
        if byte == open { quote = nil }
      } else if byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "'") {
        quote = byte
      } else if byte == UInt8(ascii: ">") {
        defer { rest = rest[(index + 1)...] }
        return rest[..<index]
      }
    }
    throw .malformed
  }

  private static func isSpace(_ byte: UInt8) -> Bool { [0x20, 0x09, 0x0A, 0x0D].contains(byte) }

  private static func name(_ tag: ArraySlice<UInt8>) throws(XMLError) -> String {
    let name = tag.prefix { !isSpace($0) }
    let local = name.lastIndex(of: UInt8(ascii: ":")).map { name[($0 + 1)...] } ?? name
    guard !local.isEmpty else { throw .malformed }
    return String(decoding: local, as: UTF8.self)
  }

  /// Text with its entities and character references decoded.
  private static func unescaped(_ text: ArraySlice<UInt8>) throws(XMLError) -> String {
    var result = ""
    var rest = text
    while let mark = rest.firstIndex(of: UInt8(ascii: "&")) {
      result += String(decoding: rest[..<mark], as: UTF8.self)
      guard let end = rest[mark...].firstIndex(of: UInt8(ascii: ";")) else { throw .malformed }
      guard let scalar = character(String(decoding: rest[(mark + 1)..<end], as: UTF8.self)) else { throw .malformed }
      result.unicodeScalars.append(scalar)
      rest = rest[(end + 1)...]
    }
    return result + String(decoding: rest, as: UTF8.self)
  }

  private static func character(_ reference: String) -> Unicode.Scalar? {
    switch reference {
    case "lt": return "<"
    case "gt": return ">"
    case "quot": return "\""
    case "apos": return "'"
    case "amp": return "&"
    default: break
    }
    let number =
      reference.hasPrefix("#x")
      ? UInt32(reference.dropFirst(2), radix: 16) : reference.hasPrefix("#") ? UInt32(reference.dropFirst()) : nil
    return number.flatMap { $0 == 0 ? nil : Unicode.Scalar($0) }
  }
}

package enum XMLError: Error, Equatable, CustomStringConvertible {
  /// The limit is in bytes.
  case tooLarge(limit: Int)
  case notUTF8
  case malformed

  package var description: String {
    switch self {
    case .tooLarge(let limit): "answer exceeds the limit of \(limit) bytes"
    case .notUTF8: "the response is not UTF-8"
    case .malformed: "the response is not XML"
    }
  }
}

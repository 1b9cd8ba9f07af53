import Model
import NIOHPACK

extension Head {
  /// Nil if a field would mean something else in HTTP/1.
  ///
  /// - Parameter size: grows by the bytes of all names and values.
  convenience init?(_ block: HPACKHeaders, size: inout Int) {
    self.init()
    var cookies: [String] = []
    for (name, text, _) in block {
      guard text.isFieldValue else { return nil }
      size += name.utf8.count + text.utf8.count
      let value = text.mayHaveRawBytes ? String(wire: text.utf8) : text
      if name.utf8.first == UInt8(ascii: ":") {
        switch name {
        case ":status": status = Int(value) ?? 0
        case ":method": method = value
        case ":path": target = value
        case ":authority": authority = value
        default: break
        }
      } else if Headers.isCodecField(name) {
        if name == "te" { acceptsTrailers = true }
        if name == "host", authority.isEmpty { authority = value }
        if name == "content-length", !parseContentLength(value) { return nil }
      } else if name.isExactly("cookie") {
        cookies.append(value)
      } else if name.isToken {
        headers.add(name, value)
      } else {
        return nil
      }
    }
    // RFC 9113 section 8.2.3.
    if !cookies.isEmpty { headers.add("cookie", cookies.joined(separator: "; ")) }
  }
}

extension HPACKHeaders {
  init(_ head: Head, isRequest: Bool) {
    self.init()
    reserveCapacity(head.headers.fields.count + 6)
    if isRequest {
      add(name: ":method", value: head.method)
      add(name: ":scheme", value: "http")
      add(name: ":path", value: head.target)
      if !head.authority.isEmpty { add(name: ":authority", value: head.authority) }
      if head.acceptsTrailers { add(name: "te", value: "trailers") }
    } else {
      add(name: ":status", value: String(head.status))
    }
    if let length = head.contentLength { add(name: "content-length", value: String(length)) }
    add(head.headers)
  }

  init(trailers: Headers) {
    self.init()
    add(trailers)
  }

  private mutating func add(_ headers: Headers) {
    for (name, value) in headers.fields {
      // Values that differ in every request would only evict useful entries from the dynamic table.
      let isUnique = name.isExactly("x-request-id") || name.isExactly("traceparent")
      add(name: name, value: value, indexing: isUnique ? .nonIndexable : .indexable)
    }
  }
}

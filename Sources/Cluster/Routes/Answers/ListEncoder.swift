import Model

/// Writes a JSON list, or an object, piece by piece: in one go, a long one would block all other connections of the event loop.
package struct ListEncoder {
  /// A piece ends with the element that makes it this long, in bytes: some tenths of a millisecond of work.
  package static let pieceSize = 128 * 1024

  private let next: (inout JSONWriter) -> Bool

  /// - Parameters:
  ///   - isObject: whether `write` writes members.
  ///   - write: writes one element.
  init<Elements: Sequence>(
    _ elements: Elements, isObject: Bool = false, _ write: @escaping (inout JSONWriter, Elements.Element) -> Void
  ) {
    var rest = elements.makeIterator()
    var hasBegun = false
    next = { writer in
      if !hasBegun {
        hasBegun = true
        if isObject { writer.beginObject() } else { writer.beginArray() }
      }
      while writer.bytes.count < Self.pieceSize {
        guard let element = rest.next() else {
          if isObject { writer.endObject() } else { writer.endArray() }
          return true
        }
        // The piece before this one ended with an element.
        if writer.isEmpty { writer.json(Self.comma) }
        write(&writer, element)
      }
      return false
    }
  }

  /// Replaces the text of the writer by the next piece, and returns whether that is the last one.
  func writeNext(_ writer: inout JSONWriter) -> Bool {
    writer.clear()
    return next(&writer)
  }

  private static var comma: UnsafeRawBufferPointer {
    let text: StaticString = ","
    return UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount)
  }
}

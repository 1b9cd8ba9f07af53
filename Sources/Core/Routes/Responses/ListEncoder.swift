import Model

/// Encodes a JSON array or object in chunks, so that a long one does not block the event loop.
package struct ListEncoder {
  /// A chunk ends once it reaches this many bytes, which takes a fraction of a millisecond.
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
        // The chunk before this one ended with an element.
        if writer.isEmpty { writer.json(Self.comma) }
        write(&writer, element)
      }
      return false
    }
  }

  /// Replaces the writer's contents with the next chunk, and returns whether it is the last.
  func writeNext(_ writer: inout JSONWriter) -> Bool {
    writer.clear()
    return next(&writer)
  }

  private static var comma: UnsafeRawBufferPointer {
    let text: StaticString = ","
    return UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount)
  }
}

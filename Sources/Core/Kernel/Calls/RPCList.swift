import Model

/// A top-level list, which is encoded as an empty list instead of nil (wire/messagepack.md, "Structs").
package struct RPCList<Element: FieldValue>: FieldValue {
  package var elements: [Element]

  package init(_ elements: [Element]) { self.elements = elements }

  package var isEmptyValue: Bool { elements.isEmpty }
  package func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions) { elements.encodeJSON(&writer, options) }
  package func encode(_ writer: inout MessagePackWriter) {
    if elements.isEmpty { writer.arrayHeader(0) } else { elements.encode(&writer) }
  }
  package init(from reader: inout MessagePackReader) throws(MessagePackError) {
    elements = try [Element](from: &reader)
  }
  package init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    elements = try [Element](from: value, context)
  }
  package var selected: Selected { elements.selected }
  package static var shape: Shape { [Element].shape }
}

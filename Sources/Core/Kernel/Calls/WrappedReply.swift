import Model

/// A response encoded inside a raw string. Its contents must be read in order, because each kind precedes the value
/// that it describes (wire/messagepack.md, "Wrapped types").
package protocol WrappedReply: RPCReply {
  func encodeContent(_ writer: inout MessagePackWriter)
  init(content reader: inout MessagePackReader) throws(MessagePackError)
}

extension WrappedReply {
  package func encode(_ writer: inout MessagePackWriter) {
    var inner = MessagePackWriter()
    encodeContent(&inner)
    Bytes(inner.bytes).encode(&writer)
    if inner.hasOptInField { writer.hasOptInField = true }
  }

  package init(from reader: inout MessagePackReader) throws(MessagePackError) {
    var inner = MessagePackReader(try reader.rawString())
    inner.acceptsOptInFields = reader.acceptsOptInFields
    try self.init(content: &inner)
  }
}

package import Model
package import NIOCore

extension ByteBuffer {
  /// A value as MessagePack.
  package static func messagePack(_ value: some FieldValue) -> ByteBuffer {
    var writer = MessagePackWriter()
    // Enough for most requests, and for a response with one key.
    writer.reserve(960)
    value.encode(&writer)
    return writer.bytes.withUnsafeBytes { ByteBuffer(bytes: $0) }
  }
}

extension FieldValue {
  /// Decodes one MessagePack value.
  ///
  /// - Parameter whole: whether a field that would be lost is an error.
  package init(decoding body: ByteBuffer, whole: Bool = false) throws(MessagePackError) {
    self = try body.withUnsafeReadableBytes { (bytes) throws(MessagePackError) in
      var reader = MessagePackReader(bytes)
      guard whole else { return try Self(from: &reader) }
      return try reader.whole { (reader) throws(MessagePackError) in try Self(from: &reader) }
    }
  }
}

import Model
import NIOCore

extension ByteBuffer {
  /// A value as MessagePack.
  package static func messagePack(_ value: some FieldValue) -> ByteBuffer { encoding(value).bytes }

  /// Encodes a value, and reports whether it has a field with `FieldOptions.optIn`.
  package static func encoding(_ value: some FieldValue, omitsUnsetFields: Bool = false) -> (
    bytes: ByteBuffer, hasOptInField: Bool
  ) {
    var writer = MessagePackWriter()
    writer.omitsUnsetFields = omitsUnsetFields
    // Enough for most requests, and for a response with one key.
    writer.reserve(960)
    value.encode(&writer)
    return (writer.bytes.withUnsafeBytes { ByteBuffer(bytes: $0) }, writer.hasOptInField)
  }
}

extension FieldValue {
  /// Decodes one MessagePack value.
  ///
  /// - Parameter whole: whether a field that would be lost is an error.
  package init(decoding body: ByteBuffer, whole: Bool = false, acceptsOptInFields: Bool = false)
    throws(MessagePackError)
  {
    self = try body.withUnsafeReadableBytes { (bytes) throws(MessagePackError) in
      var reader = MessagePackReader(bytes)
      reader.acceptsOptInFields = acceptsOptInFields
      guard whole else { return try Self(from: &reader) }
      return try reader.whole { (reader) throws(MessagePackError) in try Self(from: &reader) }
    }
  }
}

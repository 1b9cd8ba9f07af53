import Model

extension Dynamic {
  struct TrailingBytes: Error { let offset: Int }

  /// The one value that fills `bytes`.
  init(messagePack bytes: [UInt8]) throws {
    self = try bytes.withUnsafeBytes { buffer in
      var reader = MessagePackReader(buffer)
      let value = try reader.dynamic()
      guard reader.isAtEnd else { throw TrailingBytes(offset: reader.offset) }
      return value
    }
  }
}

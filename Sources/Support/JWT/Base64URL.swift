import ProconsulCodec

/// URL-safe base64 without padding (RFC 4648, section 5), as in tokens.
package enum Base64URL {
  /// Nil for invalid characters or lengths.
  package static func decode(_ text: some Collection<UInt8>) -> [UInt8]? {
    Array(text).withUnsafeBufferPointer { try? Base64.decode($0, isURLSafe: true).get() }
  }

  package static func decode(_ text: String) -> [UInt8]? { decode(text.utf8) }

  package static func encode(_ bytes: some Sequence<UInt8>) -> String {
    String(Base64.encode(Array(bytes)).prefix { $0 != "=" }.map { $0 == "+" ? "-" : $0 == "/" ? "_" : $0 })
  }
}

extension Secret {
  /// 32 random bytes in base64: a gossip key, or any other secret that machines exchange.
  package static func randomKey() -> Secret { Secret(Base64.encode((0..<32).map { _ in UInt8.random(in: 0...255) })) }
}

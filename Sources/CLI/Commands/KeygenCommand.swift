import Model

/// `consul keygen`: a gossip encryption key.
enum KeygenCommand {
  /// AES-256.
  private static let keySize = 32

  static var command: Command {
    Command(
      usage: "Usage: consul keygen",
      about:
        "Generates a gossip encryption key for the option \"encrypt\", which must be the same on all agents of a cluster."
    ) { invocation in
      var generator = SystemRandomNumberGenerator()
      let key = (0..<keySize).map { _ in UInt8.random(in: .min ... .max, using: &generator) }
      invocation.console.out(Base64.encode(key))
      return 0
    }
  }
}

import Basics
import Model
import ProconsulZlib

/// Encodes and decodes packets and streams: label, encryption, checksum, compression (wire/gossip.md, sections 1 and 3).
package struct PacketCodec: Sendable {
  /// Empty: none.
  var label = ""
  var keyring = GossipKeyring()
  /// Whether plaintext is rejected if there are keys.
  var verifiesIncoming = true
  /// Whether outgoing messages are encrypted if there are keys.
  var verifiesOutgoing = true
  var compresses = true
  /// The version of the membership protocol in use.
  var protocolVersion = ProtocolVersions.own.current

  private static let streamMessageMax = 20 << 20
  private static let inflatedMax = 40 << 20

  var encryptionVersion: UInt8 { protocolVersion <= 1 ? 0 : 1 }
  private var encrypts: Bool { !keyring.isEmpty && verifiesOutgoing }

  /// Bytes that a packet adds to its message.
  package var overhead: Int {
    (label.isEmpty ? 0 : 2 + label.utf8.count)
      + (encrypts ? Encryption.overhead(version: encryptionVersion) : 0)
  }

  // MARK: Datagrams

  /// - Parameter checksum: whether the receiver supports checksums.
  package func seal(
    _ message: [UInt8], checksum: Bool, using random: inout some RandomNumberGenerator
  ) throws(GossipError) -> [UInt8] {
    var content = message
    if compresses {
      let compressed = Self.compressed(message)
      if compressed.count < message.count { content = compressed }
    }
    if checksum {
      let sum = UInt32(crc32_z(0, content, content.count))
      content = [MessageType.hasChecksum.rawValue] + sum.bigEndianBytes + content
    }
    if encrypts, let key = keyring.primary {
      content = try Encryption.seal(
        content, version: encryptionVersion, key: key, nonce: Self.nonce(&random), authenticated: Array(label.utf8))
    }
    return Label.header(label) + content
  }

  /// The message of a packet, possibly still compressed.
  package func open(_ packet: [UInt8]) throws(GossipError) -> [UInt8] {
    try packet.withBytes { (packet) throws(GossipError) in
      let (found, rest) = try Label.split(packet)
      guard found.elementsEqual(label.utf8) else { throw .foreignLabel }
      return try Self.verified(try decrypted(rest))
    }
  }

  private func decrypted(_ bytes: UnsafeRawBufferPointer) throws(GossipError) -> [UInt8] {
    if keyring.isEmpty { return Array(bytes) }
    do throws(GossipError) {
      return try Encryption.open(bytes, keyring: keyring, authenticated: Array(label.utf8))
    } catch {
      if verifiesIncoming { throw error }
      return Array(bytes)
    }
  }

  private static func verified(_ bytes: [UInt8]) throws(GossipError) -> [UInt8] {
    guard bytes.first == MessageType.hasChecksum.rawValue else { return bytes }
    guard bytes.count >= 5 else { throw .truncated(part: "checksum") }
    let expected = bytes[1..<5].reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
    let content = Array(bytes[5...])
    guard crc32_z(0, content, content.count) == expected else { throw .wrongChecksum }
    return content
  }

  private static func compressed(_ message: [UInt8]) -> [UInt8] {
    Compressed(content: Bytes(LZW.compress(message))).message(.compress)
  }

  private static func nonce(_ random: inout some RandomNumberGenerator) -> [UInt8] {
    // Each draw from the system's generator is a system call.
    withUnsafeBytes(of: (random.next() as UInt64, random.next() as UInt64)) { Array($0.prefix(Encryption.nonceCount)) }
  }

  // MARK: Streams

  /// One direction of a stream.
  ///
  /// - Parameter opens: whether this side opened the connection; only it writes the label.
  package func sealStream(
    _ message: [UInt8], opens: Bool, using random: inout some RandomNumberGenerator
  ) throws(GossipError) -> [UInt8] {
    var content = compresses ? Self.compressed(message) : message
    if encrypts, let key = keyring.primary {
      let count = UInt32(clamping: Encryption.sealedCount(content.count, version: encryptionVersion))
      let header = [MessageType.encrypt.rawValue] + count.bigEndianBytes
      content =
        header
        + (try Encryption.seal(
          content, version: encryptionVersion, key: key, nonce: Self.nonce(&random),
          authenticated: header + Array(label.utf8)))
    }
    return (opens ? Label.header(label) : []) + content
  }

  /// Decodes one direction of a stream from the bytes received so far; nil: more are needed.
  ///
  /// - Parameter fromOpener: whether the other side opened the connection and therefore wrote the label.
  package func openStream(_ bytes: [UInt8], fromOpener: Bool) throws(GossipError) -> StreamMessage? {
    do throws(GossipError) {
      return try bytes.withBytes { (bytes) throws(GossipError) in
        guard !bytes.isEmpty else { return nil }
        var rest = bytes
        if fromOpener {
          let (found, behind) = try Label.split(bytes)
          guard found.elementsEqual(label.utf8) else { throw .foreignLabel }
          rest = behind
        }
        return try content(rest)
      }
    } catch .truncated {
      return nil
    } catch .malformed(_, .incomplete) {
      return nil
    } catch .malformed(let message, .impossibleCount(let count, let offset)) {
      // The reader cannot know that more bytes will arrive; the limits below catch counts that are too large.
      guard count <= Self.inflatedMax else {
        throw .malformed(message: message, .impossibleCount(count, offset: offset))
      }
      return nil
    }
  }

  private func content(_ bytes: UnsafeRawBufferPointer) throws(GossipError) -> StreamMessage? {
    guard let first = bytes.first else { return nil }
    guard first == MessageType.encrypt.rawValue else {
      if !keyring.isEmpty, verifiesIncoming { throw .notEncrypted }
      guard bytes.count <= Self.inflatedMax else { throw .tooLarge(part: "message", limit: Self.inflatedMax) }
      return try Self.message(bytes)
    }
    if keyring.isEmpty { throw .noKeys }
    guard bytes.count >= 5 else { return nil }
    let count = bytes[1..<5].reduce(0) { $0 << 8 | Int($1) }
    guard count <= Self.streamMessageMax else {
      throw .tooLarge(part: "remote node state", limit: Self.streamMessageMax)
    }
    guard bytes.count >= 5 + count else { return nil }
    let plaintext = try Encryption.open(
      UnsafeRawBufferPointer(rebasing: bytes[5..<5 + count]), keyring: keyring,
      authenticated: Array(bytes[..<5]) + Array(label.utf8))
    return try Self.whole { () throws(GossipError) in
      try plaintext.withBytes { (bytes) throws(GossipError) in try Self.message(bytes) }
    }
  }

  private static func message(_ bytes: UnsafeRawBufferPointer) throws(GossipError) -> StreamMessage? {
    guard let first = bytes.first else { return nil }
    guard first == MessageType.compress.rawValue else { return try StreamMessage(bytes) }
    let inflated = try MessageDecoder.decompress(
      UnsafeRawBufferPointer(rebasing: bytes.dropFirst()), limit: inflatedMax)
    return try whole { () throws(GossipError) in
      try inflated.withBytes { (bytes) throws(GossipError) in try StreamMessage(bytes) }
    }
  }

  /// When all bytes have arrived, a truncated message is an error, not a reason to wait.
  private static func whole(_ read: () throws(GossipError) -> StreamMessage?) throws(GossipError) -> StreamMessage {
    do throws(GossipError) {
      if let message = try read() { return message }
    } catch .truncated(let part) {
      throw .remote("truncated \(part)")
    } catch .malformed(let message, .incomplete) {
      throw .remote("truncated \(message)")
    } catch .malformed(let message, .impossibleCount) {
      throw .remote("truncated \(message)")
    }
    throw .remote("truncated message")
  }
}

extension PacketCodec {
  /// The codec of a node with these settings.
  package init(_ settings: GossipSettings) {
    self.init(
      label: settings.label, keyring: settings.keyring, verifiesIncoming: settings.verifiesIncoming,
      verifiesOutgoing: settings.verifiesOutgoing, compresses: settings.compresses,
      protocolVersion: settings.versions.current)
  }
}

extension UInt32 {
  var bigEndianBytes: [UInt8] { Swift.withUnsafeBytes(of: bigEndian) { Array($0) } }
}

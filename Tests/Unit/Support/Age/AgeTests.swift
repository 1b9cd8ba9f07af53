import Testing

@testable import ProconsulAge

@Suite struct AgeTests {
  /// The example of the specification.
  private static let secret = "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX"
  private static let recipient = "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj"

  private func encrypted(_ content: [UInt8]) throws -> [UInt8] {
    var encryptor = try AgeEncryptor(to: [AgeRecipient(Self.recipient)])
    return try encryptor.consume(Array(content.prefix(7))) + encryptor.consume(Array(content.dropFirst(7)))
      + encryptor.finish()
  }

  private func decrypted(_ file: [UInt8], step: Int = 50_000) throws -> [UInt8] {
    var decryptor = AgeDecryptor(with: [try AgeIdentity(Self.secret)])
    let pieces = stride(from: 0, to: file.count, by: step).map { Array(file[$0...].prefix(step)) }
    return try pieces.flatMap { try decryptor.consume($0) } + decryptor.finish()
  }

  @Test func aFileOfKeysMayHaveCommentsAndComeFromWindows() throws {
    let identities = try AgeIdentity.all(in: "# public key: \(Self.recipient)\r\n\r\n \(Self.secret) \r\n")
    #expect(try identities.map(\.recipient) == AgeRecipient.all(in: Self.recipient))
    #expect(throws: AgeError.self) { try AgeRecipient.all(in: "# nobody\n") }
  }

  @Test(arguments: [secret, String(recipient.dropLast()) + "k", recipient.uppercased(), "age1", "ssh-ed25519 AAAA", ""])
  func anythingButAPublicKeyIsRefusedAndNotShown(_ text: String) {
    let error = #expect(throws: AgeError.self) { try AgeRecipient(text) }
    #expect(error?.description.contains("GFPYY") == false)
  }

  @Test(arguments: [0, 1, 65535, 65536, 65537, 131_072])
  func contentsAroundTheSizeOfAChunkReturn(_ size: Int) throws {
    let content = (0..<size).map { UInt8(truncatingIfNeeded: $0 / 3) }
    #expect(try decrypted(encrypted(content)) == content)
  }

  @Test(arguments: [
    ("-> other a\n", true), ("-> other\n" + String(repeating: "A", count: 64) + "\n", true), ("->\n", false),
    ("-> other  a\n", false),
    ("-> other \n", false), ("-> öther\n", false), ("-> other\n" + String(repeating: "A", count: 68), false),
    ("-> scrypt a 1\n", false),
  ])
  func stanzasOfOtherTypesHaveToBeWellFormed(stanza: String, isValid: Bool) {
    let header = "\(AgeHeader.version)\n-> first\n\n\(stanza)\n--- AAAA\n"
    #expect(((try? AgeHeader(beginning: Array(header.utf8))) != nil) == isValid)
  }

  @Test(arguments: [UInt8(0), 1])
  func aShareOfLowOrderIsRefused(point: UInt8) {
    let zeros = [UInt8](repeating: 0, count: 31)
    let stanza = AgeHeader.Stanza(arguments: ["X25519", AgeHeader.text([point] + zeros)], body: [0] + zeros)
    #expect(throws: AgeHeader.malformed) { try AgeIdentity(Self.secret).fileKey(in: stanza) }
  }

  @Test func noChangedOrMissingByteGoesUnnoticed() throws {
    let file = try encrypted([1, 2, 3])
    #expect(try decrypted(file, step: 1) == [1, 2, 3])
    for position in file.indices {
      var changed = file
      changed[position] ^= 1
      #expect(throws: AgeError.self) { try decrypted(changed) }
      #expect(throws: AgeError.self) { try decrypted(Array(file[..<position])) }
    }
  }

  @Test func aFileThatEndsAfterAWholeChunkIsIncomplete() throws {
    let file = try encrypted(Array(repeating: 0, count: 65537))
    #expect(throws: AgeError.self) { try decrypted(file.dropLast(17)) }
  }
}

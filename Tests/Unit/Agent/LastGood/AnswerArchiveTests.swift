import Model
import ProconsulKernel
import Testing

@testable import ProconsulLastGood

@Suite struct AnswerArchiveTests {
  private var settings = LastGoodSettings()
  private let store: AnswerArchive
  private let instances = ["web-one", "web-two"]

  init() {
    settings.downPolicy = .extendCache
    settings.sizeMax = 64 << 10
    settings.ageMax = .hours(1)
    store = AnswerArchive(settings, nil)
    store.confirm("the-secret", expiration: Timestamp(unixSeconds: 3000))
    keep("web", instances)
  }

  private func keep(
    _ name: String, _ instances: [String], token: String = "the-secret", at time: Int = 1000,
    rank: SealedAnswer.Rank = .ordinary
  ) {
    _ = store.admit(token)
    store.put(
      StoredAnswer(reply: Bytes(instances.packed), index: 7), to: Array(name.utf8), token: token,
      label: SealedAnswer(confirmedAt: time, rank: rank.rawValue))
  }

  private func ids(_ store: AnswerArchive, _ name: String = "web", token: String = "the-secret", now: Int = 1000)
    -> [String]?
  {
    guard let found = store.find(Array(name.utf8), token: token),
      store.mayServe(confirmedAt: found.confirmedAt, to: token, now: now)
    else { return nil }
    return try? [String](packed: found.content.reply.bytes)
  }

  private func restarted() throws -> AnswerArchive { AnswerArchive(settings, try AnswerFile(bytes: store.file.bytes)) }

  @Test func aTokenFindsItsOwnAnswersOnlyAlsoAfterARestart() throws {
    store.confirm("another", expiration: nil)
    for store in [store, try restarted()] {
      #expect(ids(store) == ["web-one", "web-two"])
      #expect(["another", "unknown", ""].allSatisfy { ids(store, token: $0) == nil })
    }
  }

  @Test func anUnlistedKeyStaysOutOfTheFile() throws {
    keep("key", instances, rank: .inMemory)
    #expect(ids(store, "key") == instances)
    #expect(ids(try restarted(), "key") == nil)
  }

  @Test func theFileShowsNeitherSecretsNorNames() {
    let bytes = store.file.bytes
    #expect(["the-secret", "web-one"].allSatisfy { bytes.firstRange(of: $0.utf8) == nil })
  }

  @Test(arguments: [1, 15, 16, 1000])
  func aFileIsWrittenInSmallPiecesThatAddUpToItsRecord(answers: Int) throws {
    var file = store.file
    file.answers = Array(repeating: try #require(file.answers.first), count: answers)
    var pieces: [[UInt8]] = []
    file.write { pieces.append($0) }
    #expect(pieces.dropLast().flatMap(\.self) == file.messagePack)
    #expect(pieces.allSatisfy { $0.count < 70_000 })
    #expect(try AnswerFile(bytes: pieces.flatMap(\.self)) == file)
  }

  @Test func aFileWithAnyByteChangedOrMissingIsRefused() {
    let bytes = store.file.bytes
    for place in stride(from: 0, to: bytes.count, by: 7) {
      var damaged = bytes
      damaged[place] ^= 1
      #expect(throws: (any Error).self) { try AnswerFile(bytes: damaged) }
      #expect(throws: (any Error).self) { try AnswerFile(bytes: Array(bytes[..<place])) }
    }
  }

  @Test func aTokenReadsNothingOnceItHasExpiredOrIsUnknownToTheServers() throws {
    #expect(ids(store, now: 2999) != nil && ids(store, now: 3000) == nil)
    let later = try restarted()
    later.forget("the-secret")
    #expect(ids(later) == nil && later.file.answers.isEmpty)
  }

  @Test func aTokenThatIsNotConfirmedForTenMinutesReadsNothingUntilItIs() throws {
    let later = try restarted()
    for _ in 0..<10 { later.withTable { $0.ageTokens() } }
    #expect(ids(later) != nil && later.unconfirmedTokens == ["the-secret"])
    later.withTable { $0.ageTokens() }
    #expect(ids(later) == nil)
    later.confirm("the-secret", expiration: nil)
    #expect(ids(later) != nil)
  }

  @Test func anAnswerEndsWithItsAge() {
    keep("web", instances, token: "")
    #expect(ids(store, token: "", now: 4600) != nil && ids(store, token: "", now: 4601) == nil)
    store.sweep(now: 4601)
    #expect(store.usage == (0, 0))
  }

  @Test func anotherAnswerWithTheSameIndexReplacesTheFirst() throws {
    keep("web", [instances[1]])
    #expect(ids(store) == ["web-two"])
    store.sweep(now: 1000)
    #expect(ids(try restarted()) == ["web-two"])
  }

  @Test(arguments: [SealedAnswer.Rank.empty, .inMemory]) func missingNamesAndUnlistedKeysDisplaceNothingElse(
    rank: SealedAnswer.Rank
  ) {
    for number in 0..<1000 { keep("missing-\(number)", [], at: 2000, rank: rank) }
    store.sweep(now: 2000)
    #expect(store.usage.size <= settings.sizeMax && ids(store) != nil)
  }

  @Test func anAnswerThatIsTooLargeTakesItsPredecessorAlong() {
    keep("web", Array(repeating: instances[0], count: 5000))
    store.sweep(now: 1000)
    #expect(ids(store) == nil)
  }
}

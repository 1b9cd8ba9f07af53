import Model
import ProconsulBaseSubjects
import ProconsulKernel
import Testing

@testable import ProconsulLastGood

@Suite struct AnswerStoreTests {
  private var settings = LastGoodSettings()
  private let store: AnswerStore
  private let instances = [instance("web-one", on: "n", tags: ["blue"]), instance("web-two", on: "n")]

  init() {
    settings.downPolicy = .extendCache
    settings.sizeMax = 64 << 10
    settings.ageMax = .hours(1)
    store = AnswerStore(settings, nil)
    store.confirm("the-secret", expiration: Timestamp(unixSeconds: 3000))
    keep("web", instances)
  }

  private func keep(_ name: String, _ instances: [ServiceInstance], token: String = "the-secret", at time: Int = 1000) {
    store.keep(
      .answer(Answer(value: instances, index: 7)), of: HealthServiceNodes(service: name), in: "", token: token,
      confirmedAt: time)
    store.sealChanges()
  }

  private func ids(
    _ store: AnswerStore, _ query: HealthServiceNodes = HealthServiceNodes(service: "web"),
    token: String = "the-secret",
    now: Int = 1000
  ) -> [String]? {
    guard case .answer(let answer)? = store.find(query, in: "", token: token, now: now)?.outcome else { return nil }
    return answer.value.map(\.service.value.id)
  }

  private func restarted() throws -> AnswerStore { AnswerStore(settings, try AnswerFile(bytes: store.file.bytes)) }

  @Test func aTokenFindsItsOwnAnswersOnlyAlsoAfterARestart() throws {
    store.confirm("another", expiration: nil)
    for store in [store, try restarted()] {
      #expect(ids(store) == ["web-one", "web-two"])
      #expect(ids(store, HealthServiceNodes(service: "WEB", tags: ["blue"])) == ["web-one"])
      #expect(["another", "unknown", ""].allSatisfy { ids(store, token: $0) == nil })
      #expect(store.find(HealthServiceNodes(service: "web"), in: "dc2", token: "the-secret", now: 1000) == nil)
    }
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
    for _ in 0..<10 { later.ageTokens() }
    #expect(ids(later) != nil && later.unconfirmedTokens == ["the-secret"])
    later.ageTokens()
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

  @Test func namesThatDoNotExistDisplaceNothingElse() {
    for number in 0..<1000 { keep("missing-\(number)", [], at: 2000) }
    store.sweep(now: 2000)
    #expect(store.usage.size <= settings.sizeMax && ids(store) != nil)
  }

  @Test func anAnswerThatIsTooLargeTakesItsPredecessorAlong() {
    keep("web", Array(repeating: instances[0], count: 500))
    store.sweep(now: 1000)
    #expect(ids(store) == nil)
  }
}

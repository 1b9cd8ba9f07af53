import ConsulClient
import Model
import ProconsulTestIsolation
import Testing

@testable import ProconsulKubernetes

@Suite(.exclusive) struct RoundTests {
  private static let outage = ClientError.noResponse(
    method: "PUT", url: "", cause: .init(.unreachable, "connection refused"))
  private static let refusal = StepFailure(.refused, "no")

  private let start = ContinuousClock.now
  private let step = ObjectStep(purpose: "write", object: nil)
  private let round = Round(
    api: KubernetesAPI(
      url: "", namespace: "", send: { _ in throw RoundTests.outage }, stream: { _ in throw RoundTests.outage }))

  @Test(arguments: [400, 403, 422, 401, 408, 409, 429, 500, 503, 504])
  func onlyARefusalIsAVerdict(code: Int) {
    let failure = StepFailure(ClientError.unexpectedStatus(code: code, body: ""))
    #expect(failure.isVerdict == [400, 403, 422].contains(code))
  }

  @Test func aRefusalIsReturnedAndAsksForARetry() async throws {
    let failure = try await round.write("write", for: nil) { throw ClientError.unexpectedStatus(code: 403, body: "no") }
    #expect(failure == Self.refusal)
    #expect(round.end())
    round.begin()
    #expect(!round.end())
  }

  @Test(arguments: [RoundTests.outage, ClientError.unexpectedStatus(code: 500, body: "No cluster leader")])
  func anOutageEndsTheRound(error: ClientError) async {
    await #expect(throws: error) {
      _ = try await round.attempt("write", for: nil) { () throws -> Int in throw error }
    }
  }

  @Test func aSlowWriteContinuesInTheBackgroundAndIsNotRepeated() async throws {
    let release = WakeSignal()
    var failure = try await round.write("write", for: nil) { await release.wait(atMost: .seconds(600)) }
    #expect(failure == StepFailure.unanswered)
    release.raise()
    try await eventually("the write is answered") {
      failure = try await round.write("write", for: nil) { throw ObjectProblem("repeated") }
      return failure != StepFailure.unanswered
    }
    #expect(failure == nil)
  }

  @Test func aFailureGetsANewEventOnlyWhenItChangesOrTheLastOneIsOld() {
    var ledger = FailureLedger()
    func events(_ message: String, after seconds: Int) -> Int {
      ledger.record(StepFailure(.refused, message), of: step, at: start + .seconds(seconds))
      return ledger.takeEvents(at: start + .seconds(seconds)).count
    }
    let counts = [
      events("a", after: 0), events("b", after: 59), events("a", after: 61), events("b", after: 62),
      events("b", after: 1861), events("b", after: 1862),
    ]
    #expect(counts == [1, 0, 0, 1, 0, 1])
  }

  @Test func theControllersPodGetsOneEventPerMinute() {
    var ledger = FailureLedger()
    for purpose in ["a", "b", "c"] {
      ledger.record(Self.refusal, of: ObjectStep(purpose: purpose, object: nil), at: start)
    }
    let counts = [0, 59, 60].map { (seconds: Int) in ledger.takeEvents(at: start + .seconds(seconds)).count }
    #expect(counts == [1, 0, 1])
  }

  @Test func aTemporaryFailureIsReportedOnlyIfItLasts() {
    var ledger = FailureLedger()
    ledger.record(StepFailure(.temporary, "busy"), of: step, at: start)
    let counts = [4, 5].map { (seconds: Int) in ledger.takeEvents(at: start + .seconds(seconds)).count }
    #expect(counts == [0, 1])
  }

  @Test func aTemporaryFailureRevokesNoConditionOfTheSameGeneration() {
    let former = document(#"{"conditions": [{"type": "Accepted", "status": "True", "observedGeneration": 2}]}"#)
    #expect(!StepFailure.unanswered.affects("Accepted", in: former, generation: 2))
    #expect(StepFailure.unanswered.affects("Accepted", in: former, generation: 3))
    #expect(Self.refusal.affects("Accepted", in: former, generation: 2))
  }

  @Test func theOwnersOfCatalogProblemsNameObjects() {
    #expect(ObjectReference(description: "Pod team/web-1")?.path == "/api/v1/namespaces/team/pods/web-1")
    #expect(ObjectReference(description: "cluster IP 10.96.0.1") == nil)
  }
}

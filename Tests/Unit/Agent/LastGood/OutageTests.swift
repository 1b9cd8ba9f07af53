import Basics
import Logging
import Model
import NIOCore
import NIOEmbedded
import ProconsulBackendTestSupport
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulTestSeed
import Synchronization
import Testing

@testable import ProconsulLastGood

/// The results of one read; there must never be two.
private final class Results: Sendable {
  let all = Mutex<[Result<Answer<[ServiceInstance]>, ServerError>]>([])

  var count: Int { all.withLock { $0.count } }
  var answer: Answer<[ServiceInstance]>? { try? all.withLock { $0.first }?.get() }
}

private final class ClientAgent {
  let loop = EmbeddedEventLoop()
  /// They have one service, whose index is also the id of its instance.
  let servers = ScriptedBackend((), index: 2, answersAtOnce: false) { _, call in
    .success([instance(String(call.index), on: "far")])
  }
  let keeper: AnswerKeeper

  /// It has read `web` once.
  convenience init() {
    self.init(listing: [])
    _ = read()
  }

  init(listing services: [String]) {
    var settings = LastGoodSettings()
    settings.services = services
    keeper = AnswerKeeper(settings, servers: servers, on: loop, logger: Logger(label: "test")) { [loop] in
      Int(loop.now.uptimeNanoseconds / 1_000_000_000)
    }
    keeper.start(KeeperEnvironment())
  }

  deinit { keeper.stop() }

  func read(after index: UInt64 = 0, _ configure: (inout QueryOptions) -> Void = { _ in }) -> Results {
    var options = QueryOptions(in: .default)
    options.consistency = .stale
    options.minIndex = index
    configure(&options)
    let results = Results()
    keeper.backend.query(HealthServiceNodes(service: "web"), options, on: loop) { result in
      results.all.withLock { $0.append(result) }
    }
    loop.run()
    return results
  }
}

@Suite struct OutageTests {
  @Test func onlyReadsThatAllowItsAgeGetTheLastGoodAnswer() {
    let agent = ClientAgent()
    agent.servers.become(.gone)
    agent.loop.advanceTime(by: .seconds(30))
    #expect(agent.read().answer?.lastGoodAge == 30)
    #expect(agent.read { $0.maxStale = .seconds(30) }.answer != nil)
    let refused = [
      agent.read { $0.consistency = .consistent }, agent.read { $0.consistency = .leaseBased },
      agent.read { $0.maxStale = .seconds(29) }, agent.read { $0.datacenter = "dc2" },
    ]
    #expect(refused.allSatisfy { $0.count == 1 && $0.answer == nil })
  }

  @Test func aBlockingReadWaitsThroughAnOutageAndEndsWithItsWait() {
    let agent = ClientAgent()
    let blocked = agent.read(after: 2) { $0.maxTime = .seconds(60) }
    agent.servers.become(.frozen)
    agent.loop.advanceTime(by: .seconds(59))
    #expect(blocked.count == 0)
    agent.loop.advanceTime(by: .seconds(5))
    #expect(blocked.answer?.index == 2 && blocked.answer?.lastGoodAge != nil)
  }

  @Test(arguments: Seeds.range(defaultCount: 200))
  func readersNeverFailNorGoBackAndAreFreshTwoSecondsAfterAnOutage(seed: UInt64) throws {
    var random = SeededRandom(seed: seed)
    let agent = ClientAgent()
    var watched: UInt64 = 2
    var watch = agent.read(after: watched)
    var seen: UInt64 = 2
    var condition = ServerCondition.well
    var calmSince = agent.loop.now
    for _ in 0..<100 {
      if Int.random(in: 0..<4, using: &random) == 0 {
        condition = ServerCondition.allCases.randomElement(using: &random) ?? .well
        agent.servers.become(condition, changing: true)
        calmSince = agent.loop.now
      }
      agent.loop.advanceTime(by: .milliseconds(.random(in: 0...1500, using: &random)))
      let isFresh = condition == .well && agent.loop.now - calmSince >= .seconds(2)
      if watch.count > 0 {
        let index = try #require(watch.answer?.index)
        #expect(index >= watched && watch.count == 1)
        watched = index
        watch = agent.read(after: watched)
      } else if isFresh {
        #expect(watched == agent.servers.index)
      }
      let read = agent.read()
      if read.count == 0 { agent.loop.advanceTime(by: LastGood.patience) }
      let answer = try #require(read.answer)
      #expect(answer.index >= seen && read.count == 1)
      #expect(answer.lastGoodAge != nil || answer.index == agent.servers.index)
      #expect(!isFresh || answer.lastGoodAge == nil)
      seen = answer.index
    }
  }

  @Test(arguments: 20..<30 as Range<Int64>) func aListedServiceIsKeptAsSoonAsTheFirstServerAnswers(delay: Int64) {
    let agent = ClientAgent(listing: ["web"])
    func pass(seconds: Int64, _ condition: ServerCondition) {
      agent.servers.become(condition)
      for _ in 0..<seconds * 20 { agent.loop.advanceTime(by: .milliseconds(50)) }
    }
    pass(seconds: delay, .gone)
    pass(seconds: 1, .well)
    pass(seconds: 1, .gone)
    #expect(agent.read().answer?.value.count == 1)
  }

  @Test(arguments: [5, 20, 100]) func fiveThousandAgentsReturnSpreadOverFifteenSeconds(outage: Int64) {
    var random = SeededRandom(seed: TestSeed.value)
    var returns: [Int64: Int] = [:]
    for _ in 0..<5000 {
      var agent = Reachability()
      var now = NIODeadline.uptimeNanoseconds(0)
      agent.suspect()
      while true {
        let isBack = now >= .uptimeNanoseconds(0) + .seconds(outage)
        if agent.beginProbe(now: now) != nil,
          agent.probeEnded(wasAnswered: isBack, nodes: 5000, now: now, using: &random) == .regained
        {
          break
        }
        now = now + .seconds(1)
      }
      returns[Int64(now.uptimeNanoseconds / 1_000_000_000) - outage, default: 0] += 1
    }
    #expect(returns.keys.allSatisfy { $0 <= 15 })
    #expect(returns.values.allSatisfy { $0 < 500 })
  }
}

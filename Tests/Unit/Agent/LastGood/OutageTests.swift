import Basics
import Model
import NIOCore
import ProconsulBackendTestSupport
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulTestSeed
import Synchronization
import Testing

@testable import ProconsulLastGood

/// Follows a service as the watchers of Go's libraries do: an answer with the index that it holds is no news.
private struct GoWatcher {
  let tags: [String]
  let configure: (inout QueryOptions) -> Void
  var index: UInt64 = 0
  var belief: [String] = []
  var pending: ClientAgent.Results?

  mutating func proceed(_ agent: ClientAgent) throws {
    for _ in 0..<5 {
      let read = pending ?? agent.read(tags: tags, after: index, configure)
      pending = read.count == 0 ? read : nil
      if pending != nil { return }
      let answer = try #require(read.all.withLock { $0.first }).get()
      try #require(read.count == 1 && answer.index >= index)
      try #require(answer.index > index || answer.value.summary == belief, "a changed answer has a changed index")
      index = answer.index
      belief = answer.value.summary
    }
    Issue.record("the watcher does not block")
  }
}

extension [ServiceInstance] {
  fileprivate var summary: [String] {
    map { "\($0.service.value.id):\($0.service.value.port) \($0.checks.areHealthy(onlyPassing: true))" }.sorted()
  }
}

@Suite struct OutageTests {
  @Test func onlyReadsThatAllowItGetTheLastGoodAnswer() {
    let agent = ClientAgent()
    agent.servers.become(.gone)
    agent.pass(.seconds(30))
    #expect(agent.read().answer?.lastGoodAge == 30)
    #expect(agent.read { $0.consistency = .leaseBased }.answer?.lastGoodAge == 30)
    #expect(agent.read { $0.maxStale = .seconds(30) }.answer != nil)
    var refused = [
      agent.read { $0.consistency = .consistent }, agent.read { $0 = QueryOptions(in: .default) },
      agent.read { $0.maxStale = .seconds(29) }, agent.read { $0.datacenter = "dc2" },
    ]
    agent.keeper.settings.servesDefaultReads = false
    refused.append(agent.read { $0.consistency = .leaseBased })
    #expect(refused.allSatisfy { $0.count == 1 && $0.answer == nil })
  }

  @Test func aDefaultReadWaitsOutAShortInterruption() {
    let agent = ClientAgent()
    agent.servers.become(.gone)
    let read = agent.read { $0.consistency = .leaseBased }
    agent.pass(.milliseconds(500))
    agent.servers.become(.well)
    agent.pass(.milliseconds(500))
    #expect(read.answer != nil && read.answer?.lastGoodAge == nil)
  }

  @Test func aDefaultReadAsksAgainIfAServerIsBackBeforeTheSurvey() {
    let agent = ClientAgent()
    let blocked = agent.read(after: 2) { $0.consistency = .leaseBased }
    agent.servers.become(.gone)
    agent.servers.become(.well)
    agent.pass(.seconds(1))
    #expect(blocked.count == 0)
    agent.servers.backend.change { $0 = [] }
    #expect(blocked.answer?.value == [])
  }

  @Test func aDefaultReadFailsIfOnlySurveysFindAServer() {
    let agent = ClientAgent()
    agent.servers.backend.become(.gone)
    let read = agent.read { $0.consistency = .leaseBased }
    agent.pass(.seconds(1))
    #expect(read.count == 1 && read.answer == nil)
  }

  @Test func aBlockingReadWaitsThroughAnOutageAndEndsWithItsWait() {
    let agent = ClientAgent()
    let blocked = agent.read(after: 2) { $0.maxTime = .seconds(60) }
    agent.servers.become(.frozen)
    agent.pass(.seconds(59))
    #expect(blocked.count == 0)
    agent.pass(.seconds(5))
    #expect(blocked.answer?.index == 2 && blocked.answer?.lastGoodAge != nil)
  }

  /// The model: a reader sees the agent's own instances as they are, and the others as the servers last had them.
  @Test(arguments: Seeds.range(defaultCount: 100))
  func everyKindOfWatcherFollowsTheModelThroughOutages(seed: UInt64) throws {
    var random = SeededRandom(seed: seed)
    let agent = ClientAgent(streams: .random(using: &random))
    let modes: [(inout QueryOptions) -> Void] = [
      { _ in }, { $0.consistency = .leaseBased }, { $0.cache = CacheFreshness() }, { $0.maxTime = .seconds(3) },
    ]
    var watchers = modes.flatMap { [GoWatcher(tags: [], configure: $0), GoWatcher(tags: ["blue"], configure: $0)] }
    func pass(steps: Int) throws {
      for _ in 0..<steps {
        for place in watchers.indices { try watchers[place].proceed(agent) }
        agent.pass(.milliseconds(100))
      }
    }
    try pass(steps: 1)
    var mayLackFar = false
    for round in 0..<60 {
      switch Int.random(in: 0..<6, using: &random) {
      case 0: agent.servers.become(ServerCondition.allCases.randomElement(using: &random) ?? .well)
      case 1 where agent.servers.condition == .well:
        agent.servers.backend.change { $0[0] = instance("far", on: "far", tags: ["blue"], port: round) }
        mayLackFar = true
      case 2:
        agent.own = ["x", "y"].filter { _ in .random(using: &random) }.map {
          instance($0, on: "here", .random(using: &random) ? .passing : .critical, tags: ["blue"], port: round % 3)
        }
      case 3: agent.sync()
      default:
        try pass(steps: 25)
        // Only after an outage does anti-entropy take its time.
        if agent.keeper.contact == .steady { agent.sync() }
        try pass(steps: 3)
        let isWell = agent.servers.condition == .well
        if isWell { mayLackFar = false }
        let answer = try #require(agent.read().answer)
        let expected = Array((mayLackFar ? answer.value : agent.catalog).prefix(1) + agent.own).summary
        try #require(answer.value.summary == expected && (answer.lastGoodAge == nil) == isWell)
        try #require(watchers.allSatisfy { $0.belief == expected })
      }
      try pass(steps: .random(in: 0...8, using: &random))
    }
  }

  @Test(arguments: [0, 5] as [Int64], [false, true])
  func anEmptyClusterErasesNothingUntilItIsAccepted(gap: Int64, streams: Bool) {
    let agent = ClientAgent(streams: streams)
    let blocked = agent.read(after: 2)
    agent.servers.become(.gone)
    if gap > 0 { agent.pass(.seconds(gap)) }
    agent.servers.state.withLock { $0.identity.id = "second" }
    agent.servers.backend.change { $0 = [] }
    agent.servers.become(.well)
    #expect(agent.read().answer?.value.count == 1)
    agent.pass(.seconds(90))
    #expect(agent.read().answer?.value.count == 1 && blocked.count == 0 && agent.keeper.status?.isReplaced == true)
    agent.servers.state.withLock { $0.identity.isAccepted = true }
    agent.pass(.seconds(1))
    #expect(agent.read().answer?.value == [] && blocked.answer?.value == [])
  }

  @Test(arguments: 20..<30 as Range<Int64>) func aListedServiceIsKeptAsSoonAsTheFirstServerAnswers(delay: Int64) {
    let agent = ClientAgent { $0.services = [ServiceName("web")] }
    for (seconds, condition) in [(delay, ServerCondition.gone), (1, .well), (1, .gone)] {
      agent.servers.become(condition)
      agent.pass(.seconds(seconds))
    }
    #expect(agent.read().answer?.value.count == 1)
  }

  @Test(arguments: [5, 20, 100]) func fiveThousandAgentsReturnSpreadOverFifteenSeconds(outage: Int64) {
    var random = SeededRandom(seed: TestSeed.value)
    var returns: [Int64: Int] = [:]
    for _ in 0..<5000 {
      var agent = Reachability()
      var now = NIODeadline.uptimeNanoseconds(0)
      agent.isSuspected = true
      while true {
        let isBack = now >= .uptimeNanoseconds(0) + .seconds(outage)
        if agent.beginSurvey(isUrgent: false, now: now) {
          agent.surveyEnded(
            isBack ? ClusterIdentity(id: "", isAccepted: false) : nil, hasAnswers: true, nodes: 5000, now: now,
            using: &random)
          if agent.lostAt == nil { break }
        }
        now = now + .seconds(1)
      }
      returns[Int64(now.uptimeNanoseconds / 1_000_000_000) - outage, default: 0] += 1
    }
    #expect(returns.keys.allSatisfy { $0 <= 15 })
    #expect(returns.values.allSatisfy { $0 < 500 })
  }
}

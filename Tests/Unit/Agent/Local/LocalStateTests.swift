import Basics
import Model
import Testing

@testable import ProconsulChecks
@testable import ProconsulLocalAgent

@Suite struct LocalStateTests {
  private static let minute: UInt64 = 60_000_000_000

  private func state(reapAfter: GoDuration = .zero, status: CheckStatus = .passing) throws -> LocalState {
    var state = LocalState(node: LocalNode(name: "n1", address: "127.0.0.1"))
    state.put(.make("web", tags: ["a"]), token: "", origin: .api)
    var definition = CheckType()
    definition.ttl = .minutes(1)
    definition.deregisterCriticalServiceAfter = reapAfter
    try state.put(
      .make("c", of: "web", status: status), definition: definition, token: "", origin: .api)
    return state
  }

  /// Marks everything as synced.
  private func settle(_ state: inout LocalState) {
    for action in state.pendingActions() { state.completed(action, revisions: state.revisions(of: action)) }
    _ = state.takeChanges()
  }

  @Test("a check of an unknown service is rejected")
  func noService() throws {
    var state = try state()
    #expect(throws: LocalAgentError.noSuchService(id: "absent")) {
      try state.put(.make("x", of: "absent"), definition: nil, token: "", origin: .api)
    }
    #expect(LocalAgentError.noSuchService(id: "absent").description == "ServiceID \"absent\" does not exist")
  }

  @Test("checks show the name and tags that their service had when they were registered, and move between services")
  func ownership() throws {
    var state = try state()
    #expect(state.check("c")?.check.serviceTags == ["a"])
    settle(&state)
    state.put(.make("web", name: "shop", tags: ["b"]), token: "", origin: .api)
    #expect(state.check("c")?.check.serviceTags == ["a"] && state.check("c")?.check.serviceName == "web")
    #expect(state.pendingActions() == [.registerService(id: "web", checks: [])])
    try state.put(.make("c", of: "web"), definition: nil, token: "", origin: .api)
    #expect(state.check("c")?.check.serviceTags == ["b"] && state.check("c")?.check.serviceName == "shop")
    try state.put(.make("c"), definition: nil, token: "", origin: .api)
    #expect(state.checks(of: "web").isEmpty)
    #expect(state.checks(of: "").map(\.check.checkID) == ["c"])
    #expect(state.removeService("web").isEmpty)
    #expect(state.check("c") != nil)
  }

  @Test("a new status is synced, a change of only the output is delayed")
  func deferredOutput() throws {
    var state = try state()
    settle(&state)
    let delay = 5 * Self.minute
    #expect(state.update(check: "c", status: .passing, output: "", now: 1, outputDelay: delay) == .none)
    #expect(state.update(check: "c", status: .passing, output: "a", now: 1, outputDelay: delay) == .deferred)
    #expect(state.update(check: "c", status: .passing, output: "b", now: 9, outputDelay: delay) == .deferred)
    #expect(state.check("c")?.check.output == "b")
    #expect(state.pendingActions() == [])
    #expect(state.nextDeadline(minimum: .minutes(1)) == delay + 1)
    state.releaseOutputs(now: delay)
    #expect(state.pendingActions() == [])
    state.releaseOutputs(now: delay + 1)
    #expect(state.pendingActions() == [.registerCheck(id: "c")])
    settle(&state)
    #expect(state.nextDeadline(minimum: .minutes(1)) == nil)
    _ = state.update(check: "c", status: .passing, output: "c", now: 1, outputDelay: delay)
    #expect(state.update(check: "c", status: .warning, output: "d", now: 1, outputDelay: delay) == .changed)
    #expect(state.pendingActions() == [.registerCheck(id: "c")])
    #expect(state.nextDeadline(minimum: .minutes(1)) == nil)
  }

  @Test("without a delay every output is synced")
  func immediateOutput() throws {
    var state = try state()
    settle(&state)
    #expect(state.update(check: "c", status: .passing, output: "a", now: 1, outputDelay: 0) == .changed)
  }

  @Test("a delayed output does not count as a difference")
  func waitingOutputInComparison() throws {
    var state = try state()
    settle(&state)
    let known = try #require(state.check("c")?.check)
    state.update(check: "c", status: .passing, output: "new", now: 1, outputDelay: 10)
    #expect(state.check("c")?.check.agrees(with: known, outputWaits: true) == true)
    #expect(state.check("c")?.check.agrees(with: known, outputWaits: false) == false)
  }

  @Test("results of removed checks are ignored")
  func lateResult() throws {
    var state = try state()
    state.removeCheck("c")
    #expect(state.update(check: "c", status: .critical, output: "", now: 1, outputDelay: 0) == .none)
    #expect(state.update(check: "absent", status: .critical, output: "", now: 1, outputDelay: 0) == .none)
  }

  @Test("a service is reaped when its check has been critical for too long, and not before")
  func reaping() throws {
    var state = try state(reapAfter: .minutes(2))
    #expect(state.nextDeadline(minimum: .minutes(1)) == nil)
    state.update(check: "c", status: .critical, output: "x", now: 10 * Self.minute, outputDelay: 0)
    #expect(state.nextDeadline(minimum: .minutes(1)) == 12 * Self.minute)
    #expect(state.servicesToReap(now: 12 * Self.minute - 1, minimum: .minutes(1)) == [])
    #expect(state.servicesToReap(now: 12 * Self.minute, minimum: .minutes(1)) == ["web"])
    // Another critical result does not restart the timer; a better one stops it.
    state.update(check: "c", status: .critical, output: "y", now: 11 * Self.minute, outputDelay: 0)
    #expect(state.servicesToReap(now: 12 * Self.minute, minimum: .minutes(1)) == ["web"])
    state.update(check: "c", status: .warning, output: "y", now: 11 * Self.minute, outputDelay: 0)
    #expect(state.servicesToReap(now: 99 * Self.minute, minimum: .minutes(1)) == [])
  }

  @Test("the period starts with the first failed result, even if that result only confirms the registered status")
  func reapingAfterFirstResult() throws {
    var state = try state(reapAfter: .minutes(1), status: .critical)
    state.forgetOutputs(now: 0)
    #expect(state.nextDeadline(minimum: .minutes(1)) == nil)
    #expect(state.update(check: "c", status: .critical, output: "", now: 5 * Self.minute, outputDelay: 0) == .deferred)
    #expect(state.nextDeadline(minimum: .minutes(1)) == 6 * Self.minute)
  }

  @Test("a new registration ends the period of the former one")
  func reapingAfterNewRegistration() throws {
    var state = try state(reapAfter: .minutes(1))
    state.update(check: "c", status: .critical, output: "refused", now: 0, outputDelay: 0)
    #expect(state.overdueCheck(of: "web", now: Self.minute, minimum: .minutes(1)) == "c")
    let known = try #require(state.check("c"))
    try state.put(known.check, definition: known.definition, token: "", origin: .api)
    #expect(state.overdueCheck(of: "web", now: Self.minute, minimum: .minutes(1)) == nil)
    state.update(check: "c", status: .critical, output: "refused", now: 2 * Self.minute, outputDelay: 0)
    #expect(state.nextDeadline(minimum: .minutes(1)) == 3 * Self.minute)
  }

  @Test("the period lasts at least the minimum")
  func reapingMinimum() throws {
    var state = try state(reapAfter: .seconds(5), status: .critical)
    state.update(check: "c", status: .critical, output: "", now: 0, outputDelay: 0)
    #expect(state.servicesToReap(now: Self.minute - 1, minimum: .minutes(1)) == [])
    #expect(state.servicesToReap(now: Self.minute, minimum: .minutes(1)) == ["web"])
    state.removeService("web")
    #expect(state.servicesToReap(now: 99 * Self.minute, minimum: .minutes(1)) == [])
  }

  @Test("node checks never cause a service to be reaped")
  func reapingNode() throws {
    var state = try state()
    var definition = CheckType()
    definition.deregisterCriticalServiceAfter = .minutes(1)
    try state.put(.make("n", status: .critical), definition: definition, token: "", origin: .api)
    state.update(check: "n", status: .critical, output: "", now: 0, outputDelay: 0)
    #expect(state.servicesToReap(now: 99 * Self.minute, minimum: .minutes(1)) == [])
  }

  @Test("the hash of a service changes with its content")
  func contentHash() throws {
    var state = try state()
    let hash = try #require(state.service("web")?.contentHash)
    #expect(hash.count <= 16 && UInt64(hash, radix: 16) != nil)
    state.put(.make("web", tags: ["b"]), token: "", origin: .api)
    #expect(state.service("web")?.contentHash != hash)
    state.put(.make("web", tags: ["a"]), token: "", origin: .api)
    #expect(state.service("web")?.contentHash == hash)
  }

  @Test("exposed checks get ports, HTTP first, and lose them with their proxy")
  func exposure() throws {
    var state = LocalState(node: LocalNode(name: "n1", address: "127.0.0.1"))
    state.put(.make("api"), token: "", origin: .api)
    let targets = [("a", "", "127.0.0.1:9/svc"), ("h", "http://127.0.0.1:8081/health?x=1", ""), ("t", "", "")]
    for (id, http, grpc) in targets {
      var definition = CheckType()
      definition.http = http
      definition.grpc = grpc
      try state.put(.make(id, of: "api"), definition: definition, token: "", origin: .api)
    }
    var proxy = NodeService.make("api-proxy")
    proxy.kind = ServiceKind.connectProxy
    var config = ConnectProxyConfig()
    config.destinationServiceID = "api"
    config.expose.checks = true
    proxy.proxy = Boxed(config)
    #expect(ExposurePlan.plans(&state, ports: 21500...21501) == [])
    state.put(proxy, token: "", origin: .api)
    let plans = ExposurePlan.plans(&state, ports: 21500...21501)
    #expect(plans.map(\.checkID) == ["h", "a"])
    #expect(plans.map(\.port) == [21500, 21501])
    #expect(plans.first?.definition.proxyHTTP == "http://127.0.0.1:21500/health?x=1")
    #expect(plans.last?.definition.proxyGRPC == "127.0.0.1:21501/svc")
    for plan in plans { state.expose(check: plan.checkID, port: plan.port, definition: plan.definition) }
    #expect(ExposurePlan.plans(&state, ports: 21500...21501) == [])
    state.removeService("api-proxy")
    let back = ExposurePlan.plans(&state, ports: 21500...21501)
    #expect(back.map(\.port) == [0, 0])
    #expect(back.allSatisfy { $0.definition.proxyHTTP.isEmpty && $0.definition.proxyGRPC.isEmpty })
  }

  @Test("a check without a free port gets one as soon as another service releases it")
  func exposureWaits() throws {
    var state = LocalState(node: LocalNode(name: "n1", address: "127.0.0.1"))
    func carryOut() -> [String: Int] {
      let plans = ExposurePlan.plans(&state, ports: 21500...21500)
      for plan in plans { state.expose(check: plan.checkID, port: plan.port, definition: plan.definition) }
      return Dictionary(uniqueKeysWithValues: plans.map { ($0.checkID, $0.port) })
    }
    for id in ["a", "b"] {
      state.put(.make(id), token: "", origin: .api)
      var definition = CheckType()
      definition.http = "http://127.0.0.1:8081/"
      try state.put(.make("\(id)-http", of: id), definition: definition, token: "", origin: .api)
      var proxy = NodeService.make("\(id)-proxy")
      proxy.kind = ServiceKind.connectProxy
      var config = ConnectProxyConfig()
      config.destinationServiceID = id
      config.expose.checks = true
      proxy.proxy = Boxed(config)
      state.put(proxy, token: "", origin: .api)
    }
    #expect(carryOut() == ["a-http": 21500])
    #expect(carryOut() == [:])
    state.removeService("a-proxy")
    #expect(carryOut() == ["a-http": 0])
    #expect(carryOut() == ["b-http": 21500])
  }

  @Test("a delayed output stays delayed after the check is registered again")
  func waitingOutputSurvives() throws {
    var state = try state()
    settle(&state)
    state.update(check: "c", status: .passing, output: "new", now: 1, outputDelay: 10)
    let known = try #require(state.check("c"))
    for isReload in [false, true] {
      if isReload {
        state.removeService("web")
        state.put(.make("web", tags: ["a"]), token: "", origin: .api)
      }
      try state.put(known.check, definition: known.definition, token: "", origin: .api)
      #expect(state.pendingActions() == [])
      #expect(state.nextDeadline(minimum: .minutes(1)) == 11)
    }
  }

  @Test("the index always equals a full scan", arguments: 0..<20)
  func index(round: Int) throws {
    var random = SeededRandom(seed: UInt64(round) &* 7919 &+ 1)
    var state = LocalState(node: LocalNode(name: "n1", address: "127.0.0.1"))
    state.isNodeInSync = true
    for _ in 0..<200 {
      let id = ["a", "A", "b", "B", "c"].randomElement(using: &random) ?? "a"
      switch Int.random(in: 0..<7, using: &random) {
      case 0, 1: state.put(.make(id, port: Int.random(in: 1...3, using: &random)), token: "", origin: .api)
      case 2, 3:
        let owner = state.service(id) == nil ? "" : id
        try state.put(.make("c\(id)", of: owner), definition: nil, token: "", origin: .api)
      case 4: state.removeService(id)
      case 5: state.removeCheck("c\(id)")
      default:
        for action in state.pendingActions().prefix(2) {
          state.completed(action, revisions: state.revisions(of: action))
        }
      }
      let index = state.index
      #expect(index.unsettledServices == Set(state.services.filter { !$0.value.sync.isSettled }.keys))
      #expect(index.unsettledChecks == Set(state.checks.filter { !$0.value.sync.isSettled }.keys))
      for port in 1...3 {
        #expect(
          index.servicesByPort[port] == Set(state.presentServices.filter { $0.service.port == port }.map(\.service.id)))
      }
      for name in ["a", "b", "c"] {
        #expect(
          index.servicesByFoldedID[name]
            == Set(state.presentServices.map(\.service.id).filter { $0.isSameName(as: name) }))
      }
      for owner in ["", "a", "A", "b", "B", "c"] {
        #expect(index.checks[owner] == Set(state.checks.filter { $0.value.check.serviceID == owner }.keys))
      }
    }
  }
}

import Basics
import Model
import ProconsulBaseSubjects
import Testing

@testable import ProconsulChecks
@testable import ProconsulLocalAgent

/// The agent's writes to sync the catalog, case by case.
@Suite struct ReconciliationTests {
  struct Case: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var local: @Sendable (inout LocalState) throws -> Void = { _ in }
    /// Modifies a catalog with only the node.
    var remote: @Sendable (inout CatalogView) -> Void = { _ in }
    var expected: [SyncAction]

    init(
      _ name: String, local: @escaping @Sendable (inout LocalState) throws -> Void = { _ in },
      remote: @escaping @Sendable (inout CatalogView) -> Void = { _ in }, expected: [SyncAction]
    ) {
      testDescription = name
      self.local = local
      self.remote = remote
      self.expected = expected
    }
  }

  static let node: LocalNode = {
    var node = LocalNode(name: "n1", address: "10.0.0.1")
    node.id = "fe117506-e3d5-4c25-3047-c60e7594821a"
    node.meta = ["rack": "7"]
    return node
  }()

  static var row: Node {
    var row = Node()
    row.id = node.id
    row.node = node.name
    row.address = node.address
    row.meta = node.meta
    return row
  }

  static let cases: [Case] = [
    Case("nothing here, nothing there", expected: []),
    Case("an unknown node is registered", remote: { $0.node = nil }, expected: [.updateNode]),
    Case("a node with other metadata is updated", remote: { $0.node?.meta = [:] }, expected: [.updateNode]),
    Case("a node with another id is updated", remote: { $0.node?.id = "" }, expected: [.updateNode]),
    Case(
      "a new service goes with its checks, the check of the node alone",
      local: { state in
        state.put(.make("web"), token: "", origin: .api)
        try state.put(.make("c", of: "web"), definition: nil, token: "", origin: .api)
        try state.put(.make("n"), definition: nil, token: "", origin: .api)
      },
      expected: [.registerService(id: "web", checks: ["c"]), .registerCheck(id: "n")]),
    Case(
      "a check with a token of its own goes alone",
      local: { state in
        state.put(.make("web"), token: "a", origin: .api)
        try state.put(.make("c", of: "web"), definition: nil, token: "b", origin: .api)
      },
      expected: [.registerService(id: "web", checks: []), .registerCheck(id: "c")]),
    Case(
      "what agrees is left alone",
      local: { state in
        state.put(.make("web"), token: "", origin: .api)
        try state.put(.make("c", of: "web"), definition: nil, token: "", origin: .api)
      },
      remote: { view in
        view.services = [.make("web")]
        var check = HealthCheck.make("c", of: "web")
        check.serviceName = "web"
        check.modifyIndex = 17
        view.checks = [check]
      },
      expected: []),
    Case(
      "another port in the catalog is overwritten",
      local: { $0.put(.make("web"), token: "", origin: .api) },
      remote: { $0.services = [.make("web", port: 81)] },
      expected: [.registerService(id: "web", checks: [])]),
    Case(
      "other tags in the catalog are overwritten",
      local: { $0.put(.make("web", tags: ["a"]), token: "", origin: .api) },
      remote: { $0.services = [.make("web", tags: ["b"])] },
      expected: [.registerService(id: "web", checks: [])]),
    Case(
      "tags of a service that allows it are taken over",
      local: { state in
        var service = NodeService.make("web", tags: ["a"])
        service.enableTagOverride = true
        state.put(service, token: "", origin: .api)
      },
      remote: { view in
        var row = NodeService.make("web", tags: ["b"])
        row.enableTagOverride = true
        view.services = [row]
      },
      expected: []),
    Case(
      "foreign services and checks of the node go; those of the servers stay",
      remote: { view in
        view.services = [.make("consul"), .make("foreign")]
        view.checks = [.make(CheckID.serfHealth), .make("alien"), .make("f", of: "foreign")]
      },
      expected: [.deregisterService(id: "foreign"), .deregisterCheck(id: "alien")]),
    Case(
      "a removed service goes, its checks along with it",
      local: { state in
        state.put(.make("web"), token: "", origin: .api)
        try state.put(.make("c", of: "web"), definition: nil, token: "", origin: .api)
        state.removeService("web")
      },
      remote: { view in
        view.services = [.make("web")]
        view.checks = [.make("c", of: "web")]
      },
      expected: [.deregisterService(id: "web")]),
    Case(
      "a removed service that the catalog does not have needs nothing",
      local: { state in
        state.put(.make("web"), token: "", origin: .api)
        state.removeService("web")
      },
      expected: []),
    Case(
      "a check that differs is written without its service",
      local: { state in
        state.put(.make("web"), token: "", origin: .api)
        try state.put(
          .make("c", of: "web", status: .critical), definition: nil, token: "", origin: .api)
      },
      remote: { view in
        view.services = [.make("web")]
        view.checks = [.make("c", of: "web")]
      },
      expected: [.registerCheck(id: "c")]),
    Case(
      "checks of a service that changed its name may show the old one or the new one, and no other",
      local: { state in
        state.put(.make("web", tags: ["old"]), token: "", origin: .api)
        for id in ["untouched", "written", "foreign"] {
          try state.put(.make(id, of: "web"), definition: nil, token: "", origin: .api)
        }
        state.put(.make("web", name: "shop", tags: ["new"]), token: "", origin: .api)
      },
      remote: { view in
        view.services = [.make("web", name: "shop", tags: ["new"])]
        view.checks = [("untouched", "web", "old"), ("written", "shop", "new"), ("foreign", "x", "y")].map {
          id, name, tag in
          var check = HealthCheck.make(id, of: "web")
          check.serviceName = name
          check.serviceTags = [tag]
          return check
        }
      },
      expected: [.registerCheck(id: "foreign")]),
    Case(
      "weights that were never given are the usual ones, addresses in the mesh are the catalog's",
      local: { state in
        var service = NodeService.make("web")
        service.weights = nil
        state.put(service, token: "", origin: .api)
      },
      remote: { view in
        var row = NodeService.make("web")
        row.taggedAddresses["consul-virtual"] = ServiceAddress(address: "240.0.0.1", port: 80)
        view.services = [row]
      },
      expected: []),
  ]

  @Test("the catalog is synced", arguments: cases)
  func writes(_ testCase: Case) throws {
    var state = LocalState(node: Self.node)
    try testCase.local(&state)
    var view = CatalogView(node: Self.row)
    testCase.remote(&view)
    state.reconcile(with: view, adoptsVirtualAddresses: false)
    #expect(state.pendingActions() == testCase.expected)
  }

  @Test("tags from the catalog reach the service and its hash, and its checks are not written for that")
  func tagOverride() throws {
    var state = LocalState(node: Self.node)
    var service = NodeService.make("web", tags: ["a"])
    service.enableTagOverride = true
    state.put(service, token: "", origin: .api)
    try state.put(.make("c", of: "web"), definition: nil, token: "", origin: .api)
    let before = state.service("web")?.contentHash
    _ = state.takeChanges()
    service.tags = ["b"]
    var view = CatalogView(node: Self.row)
    view.services = [service]
    state.reconcile(with: view, adoptsVirtualAddresses: false)
    #expect(state.service("web")?.service.tags == ["b"])
    #expect(state.check("c")?.check.serviceTags == ["a"])
    #expect(state.service("web")?.contentHash != before)
    #expect(state.takeChanges().services.contains("web"))
  }

  @Test("the catalog is queried for tags only if it may already have the service")
  func firstTags() throws {
    var service = NodeService.make("old", tags: ["a"])
    service.enableTagOverride = true
    var state = LocalState(node: Self.node)
    state.put(service, token: "", origin: .api)
    #expect(state.needsCatalog())
    state.reconcile(with: CatalogView(node: Self.row, services: [service]), adoptsVirtualAddresses: false)
    service.id = "new"
    state.put(service, token: "", origin: .api)
    #expect(!state.needsCatalog())
    let action = SyncAction.registerService(id: "new", checks: [])
    #expect(state.pendingActions() == [action])
    state.completed(action, revisions: state.revisions(of: action))
    service.port = 81
    state.put(service, token: "", origin: .api)
    #expect(state.needsCatalog(for: [.service(id: "new")]) && !state.needsCatalog(for: [.service(id: "old")]))
  }

  @Test("virtual IPs are adopted if requested, and survive a new registration")
  func virtualAddress() {
    var state = LocalState(node: Self.node)
    state.put(.make("web"), token: "", origin: .api)
    var row = NodeService.make("web")
    row.taggedAddresses["consul-virtual"] = ServiceAddress(address: "240.0.0.1", port: 80)
    var view = CatalogView(node: Self.row)
    view.services = [row]
    state.reconcile(with: view, adoptsVirtualAddresses: false)
    #expect(state.service("web")?.service.taggedAddresses["consul-virtual"] == nil)
    state.reconcile(with: view, adoptsVirtualAddresses: true)
    #expect(state.service("web")?.service.taggedAddresses["consul-virtual"]?.address == "240.0.0.1")
    #expect(state.pendingActions() == [])
    state.put(.make("web"), token: "", origin: .api)
    #expect(state.service("web")?.service.taggedAddresses["consul-virtual"] != nil)
    #expect(state.pendingActions() == [])
  }

  @Test("a service that is removed and comes back unchanged causes no write")
  func unchangedReload() throws {
    var state = LocalState(node: Self.node)
    func load() throws {
      state.put(.make("web"), token: "", origin: .configurationFile)
      try state.put(.make("c", of: "web"), definition: nil, token: "", origin: .configurationFile)
    }
    try load()
    var catalog = CatalogModel(view: CatalogView(node: Self.row))
    settle(&state, &catalog)
    state.removeService("web")
    #expect(state.pendingActions() == [.deregisterService(id: "web")])
    try load()
    #expect(state.pendingActions() == [])
  }

  @Test(
    "a removal takes the entry whose ID differs only in case along, which is then written again",
    arguments: [false, true])
  func sameIDInAnotherCase(isWriteInFlight: Bool) throws {
    var state = LocalState(node: Self.node)
    state.put(.make("Web"), token: "", origin: .configurationFile)
    try state.put(.make("Disk"), definition: nil, token: "", origin: .configurationFile)
    var catalog = CatalogModel(view: CatalogView(node: Self.row))
    settle(&state, &catalog)
    state.removeService("Web")
    state.removeCheck("Disk")
    state.put(.make("web"), token: "", origin: .configurationFile)
    try state.put(.make("alive", of: "web"), definition: nil, token: "", origin: .configurationFile)
    try state.put(.make("disk"), definition: nil, token: "", origin: .configurationFile)

    let registrations: [SyncAction] = [.registerService(id: "web", checks: ["alive"]), .registerCheck(id: "disk")]
    let removals: [SyncAction] = [.deregisterService(id: "Web"), .deregisterCheck(id: "Disk")]
    let answers = (isWriteInFlight ? removals + registrations : registrations + removals)
      .map { ($0, state.revisions(of: $0)) }
    for (action, revisions) in answers { state.completed(action, revisions: revisions) }
    #expect(state.pendingActions() == registrations)
  }

  @Test(
    "a removal says that its check moves to another service, after a reload or a restart", arguments: [false, true])
  func cededCheck(isRestarted: Bool) throws {
    var state = LocalState(node: Self.node)
    func load(_ id: String) throws {
      state.put(.make(id), token: "", origin: .configurationFile)
      try state.put(.make("c", of: id), definition: nil, token: "", origin: .configurationFile)
    }
    try load("old")
    var catalog = CatalogModel(view: CatalogView(node: Self.row))
    settle(&state, &catalog)
    if isRestarted { state = LocalState(node: Self.node) } else { state.removeService("old") }
    try load("new")
    if isRestarted { state.reconcile(with: catalog.view, adoptsVirtualAddresses: false) }
    #expect(state.pendingActions().contains(.deregisterService(id: "old", hasCededCheck: true)))
  }

  @Test("earlier registrations are synced first")
  func order() throws {
    var state = LocalState(node: Self.node)
    state.isNodeInSync = true
    for id in ["web", "native", "api"] { state.put(.make(id), token: "", origin: .api) }
    for id in ["z", "a"] { try state.put(.make(id), definition: nil, token: "", origin: .api) }
    #expect(
      state.pendingActions() == [
        .registerService(id: "web", checks: []), .registerService(id: "native", checks: []),
        .registerService(id: "api", checks: []), .registerCheck(id: "z"), .registerCheck(id: "a"),
      ])
  }

  @Test("an entry that changes during its write is written again")
  func changeDuringWrite() throws {
    var state = LocalState(node: Self.node)
    state.isNodeInSync = true
    state.put(.make("web"), token: "", origin: .api)
    let action = SyncAction.registerService(id: "web", checks: [])
    let revisions = state.revisions(of: action)
    state.put(.make("web", port: 99), token: "", origin: .api)
    state.completed(action, revisions: revisions)
    #expect(state.pendingActions() == [action])
  }

  @Test("denied new tags are not replaced by the old ones of the catalog")
  func deniedTags() throws {
    var service = NodeService.make("db")
    service.enableTagOverride = true
    service.tags = ["old"]
    var state = LocalState(node: Self.node)
    state.put(service, token: "", origin: .api)
    let view = CatalogView(node: Self.row, services: [service], checks: [])
    state.reconcile(with: view, adoptsVirtualAddresses: false)
    #expect(state.pendingActions().isEmpty)
    service.tags = ["new"]
    let action = SyncAction.registerService(id: "db", checks: [])
    for _ in 1...2 {
      state.put(service, token: "", origin: .api)
      state.completed(action, revisions: state.revisions(of: action), accepted: false)
      #expect(state.pendingActions().isEmpty, "it waits for the next full sync")
    }
    state.reconcile(with: view, adoptsVirtualAddresses: false)
    #expect(state.pendingActions() == [action])
    #expect(state.service("db")?.service.tags == ["new"])
  }

  @Test("a service that is registered again during its removal is synced again")
  func returnDuringRemoval() throws {
    var state = LocalState(node: Self.node)
    state.isNodeInSync = true
    state.put(.make("web"), token: "", origin: .api)
    state.completed(
      .registerService(id: "web", checks: []), revisions: state.revisions(of: .registerService(id: "web", checks: [])))
    state.removeService("web")
    let removal = SyncAction.deregisterService(id: "web")
    let revisions = state.revisions(of: removal)
    state.put(.make("web"), token: "", origin: .api)
    state.completed(removal, revisions: revisions)
    #expect(state.pendingActions() == [.registerService(id: "web", checks: [])])
  }

  @Test(
    "a service that comes back unchanged after its removal was sent is registered again, though the answer is still out"
  )
  func returnBeforeAnswer() throws {
    var state = LocalState(node: Self.node)
    state.put(.make("web"), token: "", origin: .api)
    try state.put(.make("c", of: "web"), definition: nil, token: "", origin: .api)
    var catalog = CatalogModel(view: CatalogView(node: Self.row))
    settle(&state, &catalog)
    state.removeService("web")
    state.began(.deregisterService(id: "web"))
    state.put(.make("web"), token: "", origin: .api)
    try state.put(.make("c", of: "web"), definition: nil, token: "", origin: .api)
    #expect(state.pendingActions() == [.registerService(id: "web", checks: ["c"])])
    #expect(state.write(for: .deregisterService(id: "web"), tokens: AgentTokens()) == nil, "the removal is obsolete")
    #expect(Set(state.revisions(of: .deregisterService(id: "web")).keys) == ["service:web", "check:c"])
  }

  @Test("pending changes can be limited to one service or check")
  func subjects() throws {
    var state = LocalState(node: Self.node)
    for id in ["a", "b"] {
      state.put(.make(id), token: "", origin: .api)
      try state.put(.make("c\(id)", of: id), definition: nil, token: "", origin: .api)
      try state.put(.make("n\(id)"), definition: nil, token: "", origin: .api)
    }
    #expect(state.pendingActions(of: [.service(id: "b")]) == [.registerService(id: "b", checks: ["cb"])])
    #expect(state.pendingActions(of: [.check(id: "na")]) == [.registerCheck(id: "na")])
    #expect(state.pendingActions(of: [.service(id: "absent"), .check(id: "absent")]) == [])
  }

  @Test("registrations use their own token, removals and the node fall back to the agent's")
  func tokens() throws {
    var state = LocalState(node: Self.node)
    var tokens = AgentTokens()
    tokens.user = "user"
    tokens.agent = "agent"
    state.put(.make("own"), token: "mine", origin: .api)
    state.put(.make("none"), token: "", origin: .api)
    #expect(state.write(for: .registerService(id: "own", checks: []), tokens: tokens)?.token == "mine")
    #expect(state.write(for: .registerService(id: "none", checks: []), tokens: tokens)?.token == "user")
    #expect(state.write(for: .updateNode, tokens: tokens)?.token == "agent")
    for id in ["own", "none"] { state.removeService(id) }
    #expect(state.write(for: .deregisterService(id: "none"), tokens: tokens)?.token == "agent")
    let removal = state.write(for: .deregisterService(id: "own"), tokens: tokens)
    #expect(removal?.token == "mine" && removal?.fallback == removal?.request && removal?.fallbackToken == "agent")
    tokens.agent = ""
    #expect(state.write(for: .updateNode, tokens: tokens)?.token == "user")
  }

  /// Carries out all pending writes.
  private func settle(_ state: inout LocalState, _ catalog: inout CatalogModel) {
    state.reconcile(with: catalog.view, adoptsVirtualAddresses: false)
    for action in state.pendingActions() {
      guard let write = state.write(for: action, tokens: AgentTokens()) else { continue }
      #expect(catalog.apply(write.request) == nil)
      state.completed(action, revisions: write.revisions)
    }
  }

  @Test("from any state, one round brings both sides in sync", arguments: 0..<40)
  func convergence(round: Int) throws {
    let seed = UInt64(round) &* 7919 &+ 42
    var random = SeededRandom(seed: seed)
    for _ in 0..<50 {
      var state = LocalState(node: Self.node)
      for _ in 0..<Int.random(in: 0..<30, using: &random) { try mutate(&state, &random) }
      var catalog = CatalogModel(view: randomView(&random))
      let hadServers = catalog.view.services.contains { $0.id == "consul" }
      settle(&state, &catalog)
      agree(state, catalog.view, seed)
      #expect(catalog.view.services.contains { $0.id == "consul" } == hadServers, "seed \(seed)")
      // Further changes on both sides, then again.
      for _ in 0..<5 { try mutate(&state, &random) }
      let lost = catalog.view.services.filter { $0.id != "consul" }.randomElement(using: &random)?.id
      catalog.view.services.removeAll { $0.id == lost }
      catalog.view.checks.removeAll { $0.serviceID == lost }
      settle(&state, &catalog)
      agree(state, catalog.view, seed)
    }
  }

  private func agree(_ state: LocalState, _ view: CatalogView, _ seed: UInt64) {
    var copy = state
    copy.reconcile(with: view, adoptsVirtualAddresses: false)
    #expect(copy.pendingActions() == [], "seed \(seed)")
    #expect(state.pendingActions() == [], "seed \(seed)")
    let services = view.services.map(\.id).filter { $0 != "consul" }.sorted(by: bytewiseLess)
    #expect(services == copy.presentServices.map(\.service.id), "seed \(seed)")
    let checks = view.checks.filter { $0.checkID != CheckID.serfHealth && $0.serviceID != "consul" }.map(\.checkID)
    #expect(checks.sorted(by: bytewiseLess) == copy.presentChecks.map(\.check.checkID), "seed \(seed)")
    for row in view.services where row.id != "consul" {
      #expect(copy.service(row.id)?.service.agrees(with: row) == true, "seed \(seed)")
    }
  }

  private func mutate(_ state: inout LocalState, _ random: inout SeededRandom) throws {
    let id = "s\(Int.random(in: 0..<6, using: &random))"
    let checkID = "c\(Int.random(in: 0..<8, using: &random))"
    switch Int.random(in: 0..<6, using: &random) {
    case 0, 1: state.put(randomService(id, &random), token: Bool.random(using: &random) ? "" : "t", origin: .api)
    case 2, 3:
      let owner = state.service(id) == nil ? "" : id
      try state.put(
        .make(checkID, of: owner, status: CheckStatus.allCases.randomElement(using: &random) ?? .passing),
        definition: nil, token: Bool.random(using: &random) ? "" : "t", origin: .api)
    case 4: state.removeService(id)
    default: state.removeCheck(checkID)
    }
  }

  private func randomService(_ id: String, _ random: inout SeededRandom) -> NodeService {
    var service = NodeService.make(id, port: Int.random(in: 1...3, using: &random))
    service.tags = Bool.random(using: &random) ? ["a"] : []
    service.enableTagOverride = Bool.random(using: &random)
    var connect = ServiceConnect()
    connect.native = Int.random(in: 0..<4, using: &random) == 0
    service.connect = Boxed(connect)
    return service
  }

  private func randomView(_ random: inout SeededRandom) -> CatalogView {
    var view = CatalogView(node: Bool.random(using: &random) ? Self.row : nil)
    if view.node == nil { return view }
    view.services = [.make("consul")]
    view.checks = [.make(CheckID.serfHealth)]
    for number in 0..<8 where Bool.random(using: &random) { view.services.append(randomService("s\(number)", &random)) }
    for number in 0..<10 where Bool.random(using: &random) {
      let owner = view.services.randomElement(using: &random).map { $0.id == "consul" ? "" : $0.id } ?? ""
      view.checks.append(.make("c\(number)", of: owner, status: .warning))
    }
    return view
  }
}

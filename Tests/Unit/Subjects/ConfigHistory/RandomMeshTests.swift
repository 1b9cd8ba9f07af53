import Basics
import Model
import ProconsulMeshRules
import ProconsulTestSeed
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulSubjects

/// Replaces one random mesh with another. The models are single writes, and the queries that proxies and `intention check` use.
@Suite struct RandomMeshTests {
  private static let names = ["a", "b", "c", "d"]

  /// In an order in which single writes succeed if the whole is valid. It is not always valid.
  private func mesh(_ random: inout SeededRandom) -> [String] {
    func chance(_ percent: Int) -> Bool { Int.random(in: 0..<100, using: &random) < percent }
    func pick(_ options: [String]) -> String { options[Int.random(in: options.indices, using: &random)] }
    let usual = pick(["http", "grpc"])
    var texts = Self.names.map { speaking($0, chance(95) ? usual : "tcp") }
    var splitters: [String] = []
    for (position, name) in Self.names.enumerated().reversed() {
      let later = Array(Self.names[(position + 1)...])
      if !later.isEmpty, chance(25) {
        texts.append(redirecting(name, to: pick(later)))
      } else if chance(60) {
        let subsets = ["v1", "v2"].map { #""\#($0)": {"Filter": "Service.Meta.version == \#($0)"}"# }
        texts.append(
          #"{"Kind": "service-resolver", "Name": "\#(name)", "Subsets": {\#(subsets.joined(separator: ","))}}"#)
        let weight = Int(pick(["0", "30", "100"])) ?? 0
        let other = later.isEmpty || chance(70) ? #""ServiceSubset": "v2""# : #""Service": "\#(pick(later))""#
        splitters.append(
          #"{"Kind": "service-splitter", "Name": "\#(name)", "Splits": [{"Weight": \#(weight), "ServiceSubset": "v1"}, {"Weight": \#(100 - weight), \#(other)}]}"#
        )
      }
    }
    texts += splitters
    for destination in Self.names + ["*"] {
      let sources = (Self.names + ["*"]).filter { _ in chance(25) }.map { ($0, pick(["allow", "deny"])) }
      if !sources.isEmpty { texts.append(admitting(destination, sources)) }
    }
    return texts
  }

  /// Every service calls every other, and has instances of some versions.
  private func register(in catalog: Catalog, _ random: inout SeededRandom) -> Set<String> {
    var healthy: Set<String> = []
    for name in Self.names {
      for version in ["v1", "v2"] {
        var proxy = NodeService()
        (proxy.id, proxy.service, proxy.port) = ("\(name)-\(version)", "\(name)-proxy", 1)
        proxy.kind = ServiceKind.connectProxy
        proxy.meta["version"] = version
        proxy.proxy.value.destinationServiceName = name
        proxy.proxy.value.upstreams = Self.names.enumerated().map { place, name in
          var upstream = Upstream()
          upstream.destinationName = name
          upstream.localBindPort = 9000 + place
          return upstream
        }
        let isHealthy = Bool.random(using: &random)
        if isHealthy { healthy.formUnion(["\(version).\(name)", ".\(name)"]) }
        catalog.register(
          "n", service: proxy, checks: [check(proxy.id, isHealthy ? .passing : .critical, service: proxy.id)])
      }
    }
    return healthy
  }

  /// The percent of a service's traffic by `SUBSET.SERVICE`.
  private func shares(of name: String, in state: StateSnapshot) throws -> [String: Float] {
    let chain = try DiscoveryChainCompiler(datacenter: "dc1", trustDomain: "").compile(name, in: state)
    let splits = chain.nodes[chain.startNode]?.splits.map { ($0.nextNode, $0.weight) } ?? []
    var shares: [String: Float] = [:]
    for (node, weight) in splits.isEmpty ? [(chain.startNode, Float(100))] : splits where weight > 0 {
      let target = try #require(chain.targets[chain.nodes[node]?.resolver?.target ?? ""])
      shares["\(target.serviceSubset).\(target.service)", default: 0] += weight
    }
    return shares
  }

  private func allows(_ source: String, _ destination: String, in state: StateSnapshot) -> Bool {
    let intentions = state.intentions(from: ServiceName(source), to: destination)
    return IntentionDecision(source: ServiceName(source), among: intentions, allowsByDefault: false).isAllowed
  }

  @Test(arguments: 0..<20) func thePreviewIsWhatHappensAndARollbackTakesItBack(round: UInt64) throws {
    var random = SeededRandom(seed: TestSeed.value &+ round)
    let catalog = Catalog.keepingConfigHistory()
    let healthy = register(in: catalog, &random)
    var versions = [(index: catalog.index, configuration: catalog.configuration)]
    for _ in 0..<8 {
      let texts = mesh(&random)
      let single = Catalog()
      let isValid = try texts.allSatisfy { try single.write(SampleEntries.entry($0)) == .bool(true) }
      let shuffled = texts.shuffled(using: &random)
      #expect(
        try ConfigApply.problems(of: ConfigApply(shuffled).body.bytes, in: .default, datacenter: "dc1").isEmpty
          == isValid)

      let before = catalog.state
      let preview = try catalog.applyAll(shuffled) { apply in
        apply.prune(set: "mesh")
        apply.options.isDryRun = true
      }
      #expect(catalog.state === before)
      let report = try catalog.applyAll(shuffled) { $0.prune(set: "mesh") }
      #expect(report.problems.isEmpty == isValid && preview.problems == report.problems, "\(texts)")
      guard isValid else {
        #expect(catalog.state === before)
        continue
      }
      #expect(catalog.entries.map(ConfigEntryID.init) == single.entries.map(ConfigEntryID.init))
      try expect(preview, from: before, to: catalog.state, healthy: healthy)
      versions.append((catalog.index, catalog.configuration))
    }
    for version in versions.shuffled(using: &random) {
      let current = catalog.configuration
      let report = try catalog.rollBack(version.index)
      #expect(report.problemText == "" && catalog.configuration == version.configuration)
      guard !report.changes.isEmpty, Bool.random(using: &random) else { continue }
      try catalog.rollBack(report.index) { $0.undoesOne = true }
      #expect(catalog.configuration == current)
    }
  }

  private func expect(
    _ preview: ConfigReport, from before: StateSnapshot, to after: StateSnapshot, healthy: Set<String>
  )
    throws
  {
    var calls: Set<String> = []
    var stranded: Set<String> = []
    for upstream in Self.names {
      let (old, new) = (try shares(of: upstream, in: before), try shares(of: upstream, in: after))
      for (target, percent) in new where !healthy.contains(target) && percent > (old[target] ?? 0) + 0.001 {
        stranded.insert("\(upstream) \(target)")
      }
      let (formerEnds, ends) = (Set(old.keys.map { String($0.suffix(1)) }), Set(new.keys.map { String($0.suffix(1)) }))
      for source in Self.names {
        for end in ends {
          let was = (formerEnds.contains(end) ? [end] : formerEnds).contains { allows(source, $0, in: before) }
          if was != allows(source, end, in: after) {
            calls.insert("\(source) \(upstream) \(end) \(was ? "deny" : "allow")")
          }
        }
      }
    }
    let previewed = preview.calls.filter(\.isRegistered).map {
      "\($0.source.name) \(($0.upstream ?? $0.destination).name) \($0.destination.name) \($0.after)"
    }
    #expect(previewed.sorted() == calls.sorted())
    #expect(preview.traffic.map { "\($0.service.name) \($0.subset).\($0.target.name)" }.sorted() == stranded.sorted())
  }
}

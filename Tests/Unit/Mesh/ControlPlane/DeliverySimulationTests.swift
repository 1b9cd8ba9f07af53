import Basics
import ProconsulXDS
import Testing

@testable import ProconsulControlPlane

/// Random configurations, losses and refusals between the server and a model of Envoy.
@Suite struct DeliverySimulationTests {
  /// A server, an Envoy and what is on its way between them.
  private struct World {
    var random: SeededRandom
    var delivery = ResourceDelivery()
    var envoy = ModelEnvoy()
    var wanted: [EnvoyResourceType: ResourceVersions] = [:]
    /// With what each name meant when it was sent.
    var responses: [(response: ResourceDelivery.Response, versions: ResourceVersions)] = []
    var sent = 0
    var changes = 0

    init(seed: UInt64) {
      random = SeededRandom(seed: seed)
      envoy.connect()
    }

    /// - Parameter allowsRefusals: whether Envoy may refuse some of it.
    mutating func change(allowsRefusals: Bool) {
      changes += 1
      let changes = changes
      var random = random
      defer { self.random = random }
      func version(_ references: String) -> String {
        let isRefused = allowsRefusals && Int.random(in: 0..<12, using: &random) == 0
        return references + "#\(Int.random(in: 0..<3, using: &random))" + (isRefused ? "!\(changes)" : "")
      }
      let names = ["a", "b", "c", "d", "static1", "static2"].filter { _ in Bool.random(using: &random) }
      var new: [EnvoyResourceType: ResourceVersions] = [:]
      // Without refusals: a cluster that Envoy does not take leaves what refers to it without a destination.
      new[.cluster] = names.reduce(into: [:]) { $0[$1] = "#\(Int.random(in: 0..<3, using: &random))" }
      new[.endpoints] = names.filter { ModelEnvoy.followsEndpoints($0) }
        .reduce(into: [:]) { $0[$1] = version("") }
      func some() -> String {
        names.filter { _ in Bool.random(using: &random) }.joined(separator: "+")
      }
      var (listeners, routes) = (ResourceVersions(), ResourceVersions())
      for number in 0..<Int.random(in: 0..<4, using: &random) {
        let table = Bool.random(using: &random) ? "r\(number)" : ""
        if !table.isEmpty { routes[table] = version(some()) }
        listeners["l\(number)"] = version(some() + (table.isEmpty ? "" : "/" + table))
      }
      new[.listener] = listeners
      new[.routes] = routes
      wanted = new
      delivery.want(new)
      send()
    }

    mutating func send() {
      for response in delivery.responses() {
        sent += 1
        let versions = wanted[response.type] ?? [:]
        responses.append((response, versions.filter { response.resources.contains($0.key) }))
      }
    }

    mutating func reconnect() {
      delivery = ResourceDelivery()
      responses = []
      if !wanted.isEmpty { delivery.want(wanted) }
      envoy.connect()
    }

    /// One message arrives, in one of both directions.
    ///
    /// - Returns: whether there was any.
    mutating func step() -> Bool {
      if !responses.isEmpty, envoy.requests.isEmpty || Bool.random(using: &random) {
        let (response, versions) = responses.removeFirst()
        envoy.receive(response) { versions[$0] ?? "" }
        return true
      }
      guard let request = envoy.nextRequest() else { return false }
      _ = delivery.received(request)
      send()
      return true
    }
  }

  @Test(arguments: 1...300) func envoyNeverHasAGapAndGetsEverything(seed: Int) {
    var world = World(seed: UInt64(seed))
    for _ in 0..<60 {
      switch Int.random(in: 0..<10, using: &world.random) {
      case 0...1: world.change(allowsRefusals: true)
      case 2 where Int.random(in: 0..<4, using: &world.random) == 0: world.reconnect()
      default: _ = world.step()
      }
    }
    world.change(allowsRefusals: false)
    var steps = 0
    while world.step(), steps < 2000 { steps += 1 }
    #expect(steps < 2000, "seed \(seed): no end")
    #expect(world.envoy.problems.isEmpty, "seed \(seed)")
    #expect(world.envoy.warming.isEmpty, "seed \(seed)")
    #expect(world.envoy.clusterVersions == world.wanted[.cluster], "seed \(seed)")
    #expect(world.envoy.endpoints == world.wanted[.endpoints], "seed \(seed)")
    #expect(world.envoy.listeners == world.wanted[.listener], "seed \(seed)")
    #expect(world.envoy.routes == world.wanted[.routes], "seed \(seed)")
    #expect(world.delivery.isSettled, "seed \(seed)")
    // The same again is no news.
    let sent = world.sent
    world.delivery.want(world.wanted)
    world.send()
    #expect(world.sent == sent, "seed \(seed)")
  }
}

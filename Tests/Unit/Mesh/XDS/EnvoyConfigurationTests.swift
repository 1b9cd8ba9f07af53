import Model
import ProconsulProxySpec
import Testing

@testable import ProconsulXDS

@Suite struct EnvoyConfigurationTests {
  private func snapshot(_ extensions: String...) throws -> ProxySnapshot {
    var snapshot = ProxySnapshot.sidecar
    snapshot.clusters = [try .mesh("api")]
    snapshot.problems = ["no way to db"]
    snapshot.extensions = try extensions.map { text in
      var item = ProxyExtension()
      item.settings = try EnvoyExtension(json: text.utf8)
      return item
    }
    return snapshot
  }

  @Test func usersDecideHowLongEnvoyWaitsForInstances() throws {
    var snapshot = try self.snapshot()
    snapshot.fetchTimeout = .seconds(8)
    let source = Translation(snapshot).messages.first?.message["edsClusterConfig"]?["edsConfig"]
    #expect(source == ["ads": [:], "resourceApiVersion": "V3", "initialFetchTimeout": "8s"])
  }

  @Test func extensionsChangeWhatEnvoyIsSent() throws {
    let plain = EnvoyConfiguration(try snapshot())
    let changed = EnvoyConfiguration(
      try snapshot(
        """
        {"Name": "builtin/property-override", "Arguments": {"ProxyType": "connect-proxy", "Patches": [
          {"ResourceFilter": {"ResourceType": "cluster", "TrafficDirection": "outbound"}, "Op": "add",
            "Path": "/respect_dns_ttl", "Value": true}]}}
        """))
    #expect(changed.problems == ["no way to db"])
    #expect(changed.resources.map(\.name) == plain.resources.map(\.name))
    #expect(changed.resources.map(\.version) != plain.resources.map(\.version))
    #expect(EnvoyConfiguration(try snapshot()).resources == plain.resources)
  }

  /// With a public listener for requests, and one for connections to `api`.
  private func listening(_ extensions: String...) throws -> ProxySnapshot {
    var snapshot = try self.snapshot()
    snapshot.extensions = try extensions.flatMap { try self.snapshot($0).extensions }
    let requests = #"{"HTTP": {"Protocol": "http", "Routes": \#(routes("public_listener", to: "local_app"))}}"#
    let api = #"{"Name": "api", "Direction": "outbound", "Chains": [{"Cluster": "\#(snapshot.clusters[0].name)"}]}"#
    snapshot.listeners = [try .public(21000, requests), try ProxyListener(json: api.utf8)]
    return snapshot
  }

  private func names(_ type: EnvoyResourceType, _ configuration: EnvoyConfiguration) -> [String] {
    configuration.resources.filter { $0.type == type }.map { String($0.name.prefix { $0 != ":" }) }
  }

  @Test(arguments: [true, false]) func everyEnvoyAsksForTheCurrentIntentions(hasUpstreamRBAC: Bool) throws {
    let abilities = hasUpstreamRBAC ? EnvoyAbilities() : EnvoyAbilities(extensions: ["envoy.filters.http.router"])
    let messages = Translation(try listening(), abilities: abilities).messages
    let chain = messages.first { $0.name.hasPrefix("public_listener") }?.message["filterChains"]?.array?.first
    let filters = try #require(chain?["filters"]?.array?.first?["typedConfig"]?["httpFilters"]?.array)
    let upstream = filters.last?["typedConfig"]?["upstreamHttpFilters"]?.array ?? []
    let places = [upstream, filters].map { $0.contains { $0["configDiscovery"] != nil } }
    #expect(places == [hasUpstreamRBAC, !hasUpstreamRBAC])
  }

  @Test func aListenerThatNobodyCanReadIsClosed() throws {
    var snapshot = try listening()
    #expect(
      names(.filter, EnvoyConfiguration(snapshot)) == [
        "consul.intentions.public_listener", "consul.upstream_intentions.public_listener",
      ])
    snapshot.listeners[0].envoyJSON = #"{"name": "own", "unknown_field": 1}"#
    let configuration = EnvoyConfiguration(snapshot)
    #expect(names(.listener, configuration) == ["api"] && names(.filter, configuration) == [])
    #expect(configuration.closed.count == 1 && configuration.closed[0].contains("unknown_field"))
  }

  @Test func aClusterThatNobodyCanReadClosesTheListenerThatLeadsThere() throws {
    var snapshot = try listening()
    snapshot.clusters[0].envoyJSON = "{"
    let configuration = EnvoyConfiguration(snapshot)
    #expect(names(.listener, configuration) == ["public_listener"])
    #expect(configuration.followedClusters.isEmpty && names(.cluster, configuration).count == 1)
  }

  @Test(arguments: [true, false])
  func authorizationThatFailsClosesItsListenerAlone(isRequired: Bool) throws {
    let configuration = EnvoyConfiguration(
      try listening(
        """
        {"Name": "builtin/ext-authz", "Required": \(isRequired),
          "Arguments": {"Config": {"GrpcService": {"Target": {"Service": {"Name": "nobody"}}}}}}
        """))
    #expect(names(.listener, configuration) == ["api"] && configuration.closed.count == 1)
  }

  @Test(arguments: [true, false])
  func aScriptThatEnvoyRefusesIsLeftOutUnlessItIsRequired(isRequired: Bool) throws {
    let snapshot = try listening(
      #"{"Name": "builtin/lua", "Required": \#(isRequired), "Arguments": {"Listener": "inbound", "Script": "?"}}"#)
    let refused = try #require(EnvoyConfiguration(snapshot).resources.first { $0.name.hasPrefix("public_listener") })
    let configuration = EnvoyConfiguration(snapshot, without: [refused.version: "no Lua"])
    if isRequired {
      #expect(names(.listener, configuration) == ["api"])
      #expect(configuration.closed == ["listener public_listener:0.0.0.0:21000: no Lua"])
    } else {
      #expect(configuration.resources == EnvoyConfiguration(try listening()).resources)
      #expect(configuration.closed == [] && configuration.problems.last?.hasSuffix("no Lua") == true)
    }
  }
}

import Model
import ProconsulXDS
import Testing

@testable import ProconsulControlPlane

@Suite struct ResourceDeliveryTests {
  private static func request(
    _ type: EnvoyResourceType, subscribe: [String] = [], unsubscribe: [String] = [], has: ResourceVersions = [:],
    answers nonce: String = "", refusal: String? = nil
  ) -> DeltaDiscoveryRequest {
    var request = DeltaDiscoveryRequest()
    request.type = type.rawValue
    request.subscribe = subscribe
    request.unsubscribe = unsubscribe
    request.initialVersions = StringMap(has.map { (key: $0.key, value: $0.value) })
    request.nonce = nonce
    if let refusal {
      var error = DiscoveryError()
      error.message = refusal
      request.error = error
    }
    return request
  }

  /// What is sent after each event, as `type +new -removed`.
  private struct Dialogue {
    var delivery = ResourceDelivery()
    private var nonces: [EnvoyResourceType: String] = [:]

    mutating func want(_ versions: [EnvoyResourceType: ResourceVersions]) -> [String] {
      delivery.want(versions)
      return sent()
    }

    mutating func ask(
      _ type: EnvoyResourceType, subscribe: [String] = [], unsubscribe: [String] = [], has: ResourceVersions = [:]
    ) -> [String] {
      _ = delivery.received(request(type, subscribe: subscribe, unsubscribe: unsubscribe, has: has))
      return sent()
    }

    mutating func accept(_ type: EnvoyResourceType) -> [String] {
      #expect(delivery.received(request(type, answers: nonces[type] ?? "")) == .accepted(type))
      return sent()
    }

    mutating func refuse(_ type: EnvoyResourceType, _ reason: String) -> [String] {
      _ = delivery.received(request(type, answers: nonces[type] ?? "", refusal: reason))
      return sent()
    }

    private mutating func sent() -> [String] {
      delivery.responses().map { response in
        nonces[response.type] = response.nonce
        let names = response.resources.map { "+" + $0 } + response.removed.map { "-" + $0 }
        return ([response.type.plural] + names).joined(separator: " ")
      }
    }
  }

  private static let simple: [EnvoyResourceType: ResourceVersions] = [
    .cluster: ["local": "1", "api": "1"], .endpoints: ["api": "1"], .listener: ["public": "1"],
  ]

  /// A proxy that has everything of `simple`.
  private static func settled() -> Dialogue {
    var proxy = Dialogue()
    _ = proxy.want(simple)
    _ = proxy.ask(.cluster)
    _ = proxy.accept(.cluster)
    _ = proxy.ask(.endpoints, subscribe: ["api"])
    _ = proxy.accept(.endpoints)
    _ = proxy.ask(.listener)
    _ = proxy.accept(.listener)
    return proxy
  }

  @Test func newProxyGetsClustersEndpointsAndListenersInThisOrder() {
    var proxy = Dialogue()
    #expect(proxy.ask(.cluster) == [])
    #expect(proxy.want(Self.simple) == ["clusters +api +local"])
    #expect(proxy.ask(.listener) == [])
    #expect(proxy.accept(.cluster) == [])
    #expect(proxy.ask(.endpoints, subscribe: ["api"]) == ["endpoints +api"])
    #expect(proxy.accept(.endpoints) == ["listeners +public"])
    #expect(!proxy.delivery.isSettled)
    #expect(proxy.accept(.listener) == [])
    #expect(proxy.delivery.isSettled)
  }

  @Test func proxyThatReconnectsGetsOnlyWhatIsNewAndItsEndpoints() {
    var proxy = Dialogue()
    _ = proxy.want(Self.simple)
    #expect(proxy.ask(.cluster, has: ["local": "1", "api": "1"]) == [])
    #expect(proxy.ask(.endpoints, subscribe: ["api"], has: ["api": "1"]) == ["endpoints +api"])
    #expect(proxy.ask(.listener, has: ["public": "0", "old": "1"]) == [])
    #expect(proxy.accept(.endpoints) == ["listeners +public -old"])
  }

  @Test func nothingIsSentWithoutAChange() {
    var proxy = Self.settled()
    #expect(proxy.want(Self.simple) == [])
    #expect(proxy.ask(.endpoints) == [])
  }

  @Test func changedClusterGetsItsEndpointsAgain() {
    var proxy = Self.settled()
    var wanted = Self.simple
    wanted[.cluster]?["api"] = "2"
    #expect(proxy.want(wanted) == ["clusters +api", "endpoints +api"])
    #expect(proxy.accept(.cluster) == [])
    #expect(proxy.accept(.endpoints) == [])
    #expect(proxy.delivery.isSettled)
  }

  @Test func replacedClusterGoesAfterTheListenerThatUsedIt() {
    var proxy = Self.settled()
    #expect(
      proxy.want([.cluster: ["local": "1", "db": "1"], .endpoints: ["db": "1"], .listener: ["public": "2"]])
        == ["clusters +db"])
    #expect(proxy.accept(.cluster) == [])
    #expect(proxy.ask(.endpoints, subscribe: ["db"]) == ["endpoints +db"])
    #expect(proxy.accept(.endpoints) == ["listeners +public"])
    #expect(proxy.accept(.listener) == ["clusters -api"])
    #expect(proxy.accept(.cluster) == [])
    #expect(proxy.ask(.endpoints, unsubscribe: ["api"]) == [])
    #expect(proxy.delivery.isSettled)
  }

  @Test func whatCannotBeMadeStaysAsItIs() {
    var proxy = Self.settled()
    proxy.delivery.want([.cluster: ["local": "2"]], keepsOthers: true)
    #expect(proxy.ask(.secret) == ["clusters +local"])
    #expect(proxy.accept(.cluster) == [])
    #expect(proxy.delivery.isSettled)
    #expect(proxy.want([.cluster: ["local": "2"]]) == ["listeners -public"])
    #expect(proxy.accept(.listener) == ["clusters -api"])
  }

  @Test func refusedListenerIsRepeatedOnlyLaterAndKeepsItsClusters() {
    var proxy = Self.settled()
    let wanted: [EnvoyResourceType: ResourceVersions] = [.cluster: ["local": "1"], .listener: ["public": "2"]]
    #expect(proxy.want(wanted) == ["listeners +public"])
    #expect(proxy.refuse(.listener, "no") == [])
    #expect(proxy.delivery[.listener].refused == ["public": "2"])
    #expect(proxy.want(wanted) == [])
    proxy.delivery.retry()
    #expect(proxy.want(wanted) == ["listeners +public"])
    #expect(proxy.refuse(.listener, "no") == [])
    var other = wanted
    other[.listener] = ["public": "3"]
    #expect(proxy.want(other) == ["listeners +public"])
    #expect(proxy.accept(.listener) == ["clusters -api"])
  }

  @Test func refusalOfSeveralResourcesFindsTheOneThatIsMeant() {
    var proxy = Self.settled()
    var wanted = Self.simple
    wanted[.listener] = ["good": "1", "bad": "1", "public": "1"]
    #expect(proxy.want(wanted) == ["listeners +bad +good"])
    #expect(proxy.refuse(.listener, "bad is bad") == ["listeners +bad"])
    #expect(proxy.refuse(.listener, "bad is bad") == ["listeners +good"])
    #expect(proxy.accept(.listener) == [])
    #expect(proxy.delivery[.listener].refused == ["bad": "1"])
  }

  @Test func changesWhileAResponseIsOnItsWayGoOutTogether() {
    var proxy = Self.settled()
    var wanted = Self.simple
    for version in 2...9 {
      wanted[.endpoints] = ["api": String(version)]
      #expect(proxy.want(wanted) == (version == 2 ? ["endpoints +api"] : []))
    }
    #expect(proxy.accept(.endpoints) == ["endpoints +api"])
    #expect(proxy.accept(.endpoints) == [])
  }

  @Test func endpointsThatDoNotExistAreReportedSo() {
    var proxy = Self.settled()
    #expect(proxy.ask(.endpoints, subscribe: ["ghost"]) == ["endpoints -ghost"])
    #expect(proxy.accept(.endpoints) == [])
  }

  @Test func starAsksForEverythingAndNamesForThemselves() {
    var proxy = Dialogue()
    _ = proxy.want(Self.simple)
    #expect(proxy.ask(.cluster, subscribe: ["local"]) == ["clusters +local"])
    #expect(proxy.accept(.cluster) == [])
    #expect(proxy.ask(.cluster, subscribe: ["*"]) == ["clusters +api"])
  }

  @Test func impatienceGoesOnWithoutMissingRequests() {
    var proxy = Dialogue()
    _ = proxy.want(Self.simple)
    _ = proxy.ask(.cluster)
    _ = proxy.ask(.listener)
    #expect(proxy.accept(.cluster) == [])
    proxy.delivery.stopWaiting()
    #expect(proxy.ask(.secret, subscribe: []) == ["listeners +public"])
  }

  @Test func requestsAreReadAsEnvoyWritesThem() throws {
    var node = ProtobufWriter()
    node.string(1, "web-sidecar-proxy")
    node.string(2, "web")
    node.message(3) {
      for (key, value) in [("namespace", "default"), ("node_name", "vm1")] {
        $0.message(1) {
          $0.string(1, key)
          $0.message(2) { $0.string(3, value) }
        }
      }
    }
    node.string(6, "envoy")
    node.message(8) {
      $0.message(1) {
        $0.varint(1, 1)
        $0.varint(2, 34)
        $0.varint(3, 1)
      }
    }
    var writer = ProtobufWriter()
    writer.encoded(1, node.bytes)
    writer.string(2, EnvoyResourceType.cluster.rawValue)
    writer.string(3, "*")
    writer.message(5) {
      $0.string(1, "local_app")
      $0.string(2, "v1")
    }
    writer.string(6, "7")
    writer.message(7) {
      $0.varint(1, 13)
      $0.string(2, "bad")
    }
    let request = try DeltaDiscoveryRequest(protobuf: writer.bytes)
    #expect(request.node?.id == "web-sidecar-proxy" && request.node?.nodeName == "vm1")
    #expect(request.node?.build?.version == EnvoyVersion(1, 34, 1))
    #expect(request.type == EnvoyResourceType.cluster.rawValue && request.subscribe == ["*"] && request.nonce == "7")
    #expect(request.initialVersions["local_app"] == "v1")
    #expect(request.error?.code == 13 && request.error?.message == "bad")
  }

  @Test func rulesAreWithdrawnFromConnectionsOfAListenerThatIsGone() {
    var dialogue = Dialogue()
    #expect(dialogue.want([.filter: ["rules": "1"]]) == [])
    #expect(dialogue.ask(.filter, subscribe: ["rules"]) == ["filters +rules"])
    #expect(dialogue.accept(.filter) == [])
    #expect(dialogue.want([:]) == ["filters -rules"])
    #expect(dialogue.accept(.filter) == [])
    #expect(dialogue.want([.filter: ["rules": "1"]]) == ["filters +rules"])
  }
}

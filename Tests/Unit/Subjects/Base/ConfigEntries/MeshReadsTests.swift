import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

/// What Consul's agents ask for DNS, for transparent proxies and for gateways.
@Suite struct MeshReadsTests {
  private let store = StateStore()

  private func apply(_ command: Command) { store.apply(index: store.current.appliedIndex + 1, command) }

  private func register(
    _ service: String, on node: String, address: String = "", kind: String = ServiceKind.typical, for other: String = ""
  ) {
    var request = RegisterRequest()
    (request.node, request.address) = (node, "192.0.2.1")
    var instance = NodeService()
    (instance.id, instance.service, instance.address, instance.kind) = (service, service, address, kind)
    instance.proxy.value.destinationServiceName = other
    request.service = instance
    apply(.register(request))
  }

  @Test func servicesAreFoundByTheirAddress() throws {
    register("web", on: "a", address: "198.51.100.1")
    register("db", on: "a", address: "198.51.100.1")
    register("db", on: "b", address: "198.51.100.2")
    register("other", on: "b")
    func found(_ address: String) throws -> [String] {
      var request = ServiceSpecificRequest()
      request.serviceAddress = address
      return try CatalogServiceNodes(request: request).evaluate(store.current).value.map {
        "\($0.service.value.id)@\($0.node.value.node)"
      }
    }
    #expect(try found("198.51.100.1") == ["db@a", "web@a"])
    #expect(try found("198.51.100.2") == ["db@b"])
    #expect(try found("198.51.100.3").isEmpty)
    #expect(throws: ServerError.invalid("the request has no service name")) { try found("") }
  }

  @Test func transparentProxiesReachWhatIntentionsAllow() {
    for name in ["web", "db", "api"] {
      register(name, on: "a")
      register("\(name)-proxy", on: "a", kind: ServiceKind.connectProxy, for: name)
    }
    register("plain", on: "a")
    var entry = ServiceIntentions(name: "db")
    var source = SourceIntention()
    (source.name, source.action) = ("web", Intention.deny)
    entry.sources = [source]
    apply(.configEntry(ConfigEntryRequest(.upsert, ConfigEntry(entry))))
    func upstreams(_ service: String, allowsByDefault: Bool) -> Set<String> {
      let facts = ServerContext(datacenter: "dc1", allowsByDefault: allowsByDefault)
      return Set(IntentionUpstreams(service: service).with(facts).evaluate(store.current).value.map(\.name))
    }
    #expect(upstreams("web", allowsByDefault: true) == ["web", "api"])
    #expect(upstreams("api", allowsByDefault: true) == ["web", "api", "db"])
    #expect(upstreams("web", allowsByDefault: false).isEmpty)

    var alias = ServiceResolver(name: "alias")
    alias.redirect = ServiceResolverRedirect()
    alias.redirect?.service = "db"
    for resolver in [alias, ServiceResolver(name: "plain")] {
      apply(.configEntry(ConfigEntryRequest(.upsert, ConfigEntry(resolver))))
    }
    #expect(upstreams("web", allowsByDefault: true) == ["web", "api", "alias"])
  }
}

import Model
import ProconsulMeshRules
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulProxyConfiguration
@testable import ProconsulProxySpec
@testable import ProconsulStore

extension TestDatacenter {
  /// What a gateway on port 8443 is told.
  ///
  /// - Parameters:
  ///   - config: the opaque part of its registration, as JSON.
  ///   - others: the datacenters that can be reached from here.
  func gateway(
    _ kind: String, _ service: String, config: String = "{}", others: [TestDatacenter] = [],
    _ change: (inout NodeService) -> Void = { _ in }
  ) throws -> ProxySnapshot {
    var instance = NodeService()
    (instance.kind, instance.id, instance.service, instance.port) = (kind, service, service, 8443)
    instance.proxy.value.config = try DynamicMap(from: Dynamic(json: Array(config.utf8)), DecodingContext())
    change(&instance)
    var node = Node()
    (node.node, node.address) = ("own", "192.0.2.100")
    var inputs = StateInputs([self] + others)
    return try ProxySnapshot.make(
      for: ProxyRegistration(node: node, service: instance, datacenter: name, allowsByDefault: allowsByDefault),
      from: &inputs
    ).checkedInJSON()
  }

  /// Writes what the leader finds out about API gateways.
  func bindRoutes() {
    for case .put(let entry) in APIGatewayBinding.changes(in: state, datacenter: name, now: Timestamp(unixSeconds: 1)) {
      var entry = entry
      entry.record.common.modifyIndex = state.configEntry(entry.kind, entry.name).value?.record.common.modifyIndex ?? 0
      var request = ConfigEntryRequest(.upsertStatusIfUnchanged, entry)
      request.datacenter = name
      #expect(apply(.configEntry(request)) == .bool(true))
    }
  }
}

/// What clusters are called in the datacenter `dc1`.
func clusterName(_ service: String) -> String { "\(service).default.dc1.internal.td.consul" }

package import Model
import ProconsulACL
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulStore

/// A service that ran on an expelled machine. The servers do not know which token the machine had for it.
package struct ExposedService: Record {
  package var name = ""
  package var namespace = ""
  /// The accessors of the tokens that have the service's identity.
  package var tokens: [String] = []

  package init() {}

  package static let schema = Schema<ExposedService>("ExposedService") {
    $0.field("Name", \.name)
    $0.field("Namespace", \.namespace, .omitEmpty)
    $0.field("Tokens", \.tokens, .neverNil)
  }
}

extension StateSnapshot {
  /// The services that the catalog lists for the machines of one partition. A sidecar counts as the service behind it.
  func services(exposedBy machines: [Machine], in partition: Scope) -> [ExposedService] {
    guard tables.contains(partition) else { return [] }
    return self.in(partition).tables.scopes.flatMap { scope in
      let state = self.in(scope)
      let instances = machines.flatMap { machine -> [NodeService] in
        // The lookup also matches prefixes of node IDs.
        guard let found = state.nodeServices(machine.node).value, found.node.value.node.isSameName(as: machine.node)
        else { return [] }
        return found.services.map(\.value).filter { !machine.isServer || $0.id != "consul" }
      }
      let names = instances.map {
        $0.kind == ServiceKind.connectProxy ? $0.proxy.value.destinationServiceName : $0.service
      }
      return Set(names).sorted().map { name in
        var service = ExposedService()
        service.name = name
        service.namespace = scope.isDefaultNamespace ? "" : scope.namespace
        service.tokens = state.aclTokens(.service(name)).value.map(\.accessorID)
        return service
      }
    }
  }
}

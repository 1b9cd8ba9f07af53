import Model
import ProconsulKernel
import ProconsulProxySpec

/// The answers from which a snapshot is made.
///
/// A function that makes one asks for all that it needs in one go, whether or not there are answers yet: what was asked for is
/// followed from then on, and the function runs again when an answer has changed. It may ask for other things each time.
package protocol ProxyInputs {
  /// The latest answer; nil while there is none, and for what the token of the proxy may not see.
  ///
  /// - Parameters:
  ///   - datacenter: where to ask; "" for the own one.
  ///   - isRequired: whether a proxy has to wait for the first answer. Other datacenters may be out of reach.
  mutating func answer<Query: CacheableQuery>(
    _ query: Query, in datacenter: String, isRequired: Bool
  ) -> Query.Reply?

  /// The certificate of a service, or of a gateway that bears its name.
  ///
  /// - Parameter hosts: the DNS names that stand in it, beside the identity: under which those outside the mesh call.
  mutating func certificate(of service: String, hosts: [String]) -> IssuedCertificate?
}

extension ProxyInputs {
  package mutating func answer<Query: CacheableQuery>(_ query: Query) -> Query.Reply? {
    answer(query, in: "", isRequired: true)
  }

  package mutating func certificate(of service: String) -> IssuedCertificate? { certificate(of: service, hosts: []) }
}

/// The service instance that a proxy is, with what config entries add to it and the paths of exposed checks.
package struct ProxyRegistration: Sendable, Equatable {
  package var node: Node
  package var service: NodeService
  /// The agent's own.
  package var datacenter: String
  /// Whether services may connect where no intention says otherwise.
  package var allowsByDefault: Bool
  /// Of the cluster's DNS names, without a dot at its end.
  package var domain: String
  /// As the agent is configured.
  package var tracing: ProxyTracing?

  package init(
    node: Node, service: NodeService, datacenter: String, allowsByDefault: Bool, domain: String = "consul",
    tracing: ProxyTracing? = nil
  ) {
    self.node = node
    self.service = service
    self.datacenter = datacenter
    self.allowsByDefault = allowsByDefault
    self.domain = domain
    self.tracing = tracing
  }

  /// Where a proxy listens if nobody says more: at the address of its registration, else at all of the machine.
  var listeningAddress: String {
    if IPAddress(service.address) != nil { return service.address }
    return IPAddress(node.address)?.isIPv4 == false ? "::" : "0.0.0.0"
  }
}

import Basics
package import Model
package import ProconsulKernel
import Synchronization

/// A local service as the control plane needs it to configure a proxy.
package struct ObservedRegistration: Sendable, Equatable {
  /// Merged with its central configuration. `proxy.expose.paths` includes the paths of exposed checks.
  package var service: NodeService
  /// The ACL token that the agent uses on behalf of the service.
  package var token: String
}

final class RegistrationObserver: PendingQuery {
  let serviceID: String
  let delivery: OrderedDelivery<ObservedRegistration?>
  private let ended: @Sendable (RegistrationObserver) -> Void

  init(
    _ serviceID: String, _ changed: @escaping @Sendable (ObservedRegistration?) -> Void,
    ended: @escaping @Sendable (RegistrationObserver) -> Void
  ) {
    self.serviceID = serviceID
    self.ended = ended
    delivery = OrderedDelivery(changed)
  }

  func cancel() {
    delivery.cancel()
    ended(self)
  }
}

extension LocalAgent {
  /// A counter that increases with each change to a service or a check, in any namespace.
  package var revision: Int { namespaces.revision.load(ordering: .sequentiallyConsistent) }

  /// The services of this namespace, each with the token that registers it.
  package var registrations: [(service: NodeService, token: String)] {
    core.withLock { core in core.state.presentServices.map { ($0.service, core.tokens.token($0.token, $0.origin)) } }
  }

  /// The agent's node, in the form that the catalog stores.
  package var catalogNode: Node {
    let own = node
    var row = Node()
    row.id = own.id
    row.node = own.name
    row.address = own.address
    row.datacenter = datacenter
    row.partition = scope.partitionOrEmpty
    row.taggedAddresses = own.taggedAddresses
    row.meta = own.meta
    row.locality = own.locality
    return row
  }

  /// Watches a local service. Reports its registration before this call returns and after every change; nil while the
  /// service does not exist. Continues until it is cancelled or the agent stops.
  ///
  /// - Parameter changed: runs on any thread, never twice at a time. It must not block.
  package func observe(
    service id: String, _ changed: @escaping @Sendable (ObservedRegistration?) -> Void
  ) -> any PendingQuery {
    let observer = RegistrationObserver(id, changed) { [weak self] observer in
      self?.core.withLock { $0.removeObserver(observer) }
    }
    let notices = core.withLock { core in
      core.observers[id, default: []].append(observer)
      return core.notices(for: [observer])
    }
    for notice in notices { notice() }
    return observer
  }
}

extension LocalAgent.Core {
  /// Notifications for the observers of `services`, and of the proxies that expose their checks.
  mutating func observerNotices(_ services: Set<String>) -> [@Sendable () -> Void] {
    guard !observers.isEmpty else { return [] }
    let concerned = services.reduce(into: services) { $0.formUnion(state.index.exposingProxies[$1]) }
    return concerned.flatMap { notices(for: observers[$0] ?? []) }
  }

  mutating func notices(for observers: [RegistrationObserver]) -> [@Sendable () -> Void] {
    guard let id = observers.first?.serviceID else { return [] }
    let found = state.service(id).map { entry in
      ObservedRegistration(
        service: state.withExposedChecks(entry.service), token: tokens.token(entry.token, entry.origin))
    }
    let number = nextNotice()
    return observers.map { observer in { observer.delivery.offer(found, version: number) } }
  }

  mutating func removeObserver(_ observer: RegistrationObserver) {
    observers[observer.serviceID]?.removeAll { $0 === observer }
    if observers[observer.serviceID]?.isEmpty == true { observers[observer.serviceID] = nil }
  }
}

extension LocalState {
  /// A proxy with the paths at which it exposes the checks of its service.
  fileprivate func withExposedChecks(_ service: NodeService) -> NodeService {
    guard service.kind == ServiceKind.connectProxy, service.proxy.value.expose.checks else { return service }
    let paths = checks(of: service.proxy.value.destinationServiceID).compactMap(\.exposedPath)
    guard !paths.isEmpty else { return service }
    var service = service
    var proxy = service.proxy.value
    proxy.expose.paths += paths
    service.proxy = Boxed(proxy)
    return service
  }
}

extension LocalCheck {
  /// Where a proxy exposes the check; nil if none does.
  fileprivate var exposedPath: ExposePath? {
    guard check.exposedPort != 0, let definition else { return nil }
    var path = ExposePath()
    path.listenerPort = check.exposedPort
    path.parsedFromCheck = true
    if definition.http.isEmpty {
      // The method of the standard gRPC health checking protocol.
      path.path = "/grpc.health.v1.Health/Check"
      path.protocol = "http2"
      path.localPathPort = WebAddress(splitting: "http://" + definition.grpc)?.port ?? 80
    } else {
      let url = WebAddress(splitting: definition.http) ?? WebAddress(splitting: "http://" + definition.http)
      path.path = url.flatMap { $0.path.isEmpty ? nil : $0.path } ?? "/"
      path.protocol = "http"
      path.localPathPort = url?.port ?? 80
    }
    return path
  }
}

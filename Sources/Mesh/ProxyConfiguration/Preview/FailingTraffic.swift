package import ProconsulKernel
package import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulMeshRules
import ProconsulProxySpec
import ProconsulStore

/// The traffic that routers, splitters and resolvers send where no instance is healthy.
///
/// Entries are often written before their service is deployed, so a service without instances, registered callers and working
/// routes is left out.
package struct FailingTraffic {
  private var failures: [Finding] = []
  /// The services that have such entries, and that the token may read.
  private var routedCount = 0
  private var examinedCount = 0

  /// A diagnosis waits three seconds for all that a server reports.
  private static let timeLimit = Duration.seconds(1)
  private static let remedy = "Start healthy instances there, or change the service's router, splitter or resolver."

  package var findings: [Finding] {
    guard failures.isEmpty, routedCount > 0 else { return failures }
    let extent = "\(examinedCount) of \(routedCount) routed services examined"
    return [Finding("traffic", .passing, "No route leads to a target without healthy instances (\(extent)).")]
  }

  package init(_ context: WriteContext) {
    let reader: Reader?
    do { reader = try context.reader() } catch { return }
    func isReadable(_ service: ServiceName) -> Bool {
      reader?.in(service.scope).allows(.serviceRead(service.name)) ?? true
    }
    let mesh = MeshVersion(context.state, context, reader: reader)
    let entries = mesh.state.allScopes.flatMap {
      ConfigEntryListAll(ConfigEntry.divertingKinds).evaluate(mesh.state.in($0)).value
    }
    let services = Set(entries.map(\.record.service)).filter(isReadable).sorted { $0.label < $1.label }
    routedCount = services.count
    lazy var called = Self.upstreams(in: mesh.state)
    func isDeployed(_ service: ServiceName) -> Bool {
      !mesh.state.in(service.scope).healthServiceNodes(service.name).value.isEmpty || called.contains(service)
    }
    let deadline = ContinuousClock.now + Self.timeLimit
    for service in services where ContinuousClock.now < deadline {
      examinedCount += 1
      let caller = NodeService(callerOf: [service], in: service.scope.defaultNamespace).merged(in: mesh.state)
      let snapshot = mesh.snapshot(of: caller)
      let routes = mesh.routings(of: snapshot).values.first { $0.upstream == service }?.routes ?? []
      guard routes.contains(where: \.works) || isDeployed(service) else { continue }
      for route in routes {
        for share in route.shares where share.serving == nil && isReadable(share.target.service) {
          let text =
            "\(share.label) of the traffic to \(service.label)\(route.qualifier) fails: "
            + "\(share.target.label) has no healthy instance."
          let down = mesh.downNodes(behind: share.target, in: snapshot)
          failures.append(Finding("traffic", .warning, text, remedy: Self.remedy, downNodes: down))
        }
      }
    }
  }

  /// The services of this datacenter that sidecars list as upstreams.
  private static func upstreams(in state: StateSnapshot) -> Set<ServiceName> {
    var names: Set<ServiceName> = []
    for scope in state.allScopes {
      for sidecar in state.in(scope).serviceDump(kind: ServiceKind.connectProxy).value {
        for upstream in sidecar.service.value.proxy.value.upstreams
        where upstream.datacenter.isEmpty && upstream.destinationPeer.isEmpty {
          names.insert(upstream.destination(from: scope))
        }
      }
    }
    return names
  }
}

extension MeshVersion {
  /// The nodes of the target's instances, if all of these nodes are down.
  fileprivate func downNodes(behind target: Destination, in snapshot: ProxySnapshot) -> [String] {
    var inputs = self
    guard let source = snapshot.clusters.first(where: { destination(of: $0, in: snapshot) == target })?.source,
      source.datacenter.isEmpty, source.peer.isEmpty, source.query.isEmpty,
      let instances = source.instances(from: &inputs)
    else { return [] }
    let areAllDown = instances.allSatisfy { instance in
      instance.checks.contains { $0.value.checkID == CheckID.serfHealth && $0.value.status == "critical" }
    }
    return areAllDown ? Set(instances.map(\.node.value.node)).sorted() : []
  }
}

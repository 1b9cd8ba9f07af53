package import ProconsulKernel
import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulMeshRules
import ProconsulProxySpec
import ProconsulStore

/// The traffic that routers, splitters and resolvers send where no instance is healthy.
///
/// It leaves out services that have no healthy instance and no working route: their own checks show that, and entries are
/// often written before their service is deployed.
package struct FailingTraffic {
  package private(set) var sentences: [String] = []
  /// The services that have such entries, and that the token may read.
  package private(set) var routedCount = 0
  package private(set) var examinedCount = 0

  /// A diagnosis waits three seconds for all that a server reports.
  private static let timeLimit = Duration.seconds(1)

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
    let deadline = ContinuousClock.now + Self.timeLimit
    for service in services where ContinuousClock.now < deadline {
      examinedCount += 1
      let caller = NodeService(callerOf: [service], in: service.scope.defaultNamespace).merged(in: mesh.state)
      let routes = mesh.routings(of: mesh.snapshot(of: caller)).values.first { $0.upstream == service }?.routes ?? []
      guard routes.contains(where: \.works) || mesh.isInMesh(service) else { continue }
      for route in routes {
        for share in route.shares where share.serving == nil && isReadable(share.target.service) {
          sentences.append(
            "\(share.label) of the traffic to \(service.label)\(route.qualifier) fails: "
              + "\(share.target.label) has no healthy instance.")
        }
      }
    }
  }
}

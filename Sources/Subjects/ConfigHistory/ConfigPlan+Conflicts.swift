import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore

extension ConfigPlan {
  /// The first change after `options.unchangedSince` that makes a review at that index obsolete: a change of a listed
  /// entry, of a member of the set, or of an entry about a service or gateway that the steps concern.
  var concurrentChange: HistoryRefusal? {
    guard let index = options.unchangedSince else { return nil }
    if index > report.index { return .tooNew(index, than: report.index) }
    if steps.isEmpty { return nil }
    func conflict(_ subject: String) -> HistoryRefusal {
      HistoryRefusal(.conflict, "\(subject) has changed after index \(index), so nothing was written.")
    }
    if index < context.state.restoredAt { return conflict("the whole state") }
    lazy var concerned = concernedNames
    for state in context.state.allScopes.map(context.state.in) where state.configEntryIndex > index {
      guard let changes = try? state.configChanges(of: .entries, after: max(index, state.tables.scopeIndex)) else {
        return conflict("an entry that the history no longer has")
      }
      for change in changes {
        guard let id = change.entryID else { continue }
        let names = [change.before, change.after].flatMap { $0?.subjects ?? [] }
        let isRelated = names.contains { name in concerned.contains { $0.covers(name) || name.covers($0) } }
        guard listed.contains(id) || set.map(change.belongs) == true || isRelated else { continue }
        return conflict(reader.map(change.isVisible) ?? true ? id.description : "a related entry")
      }
    }
    return nil
  }

  /// The subjects of the steps, the services whose discovery chains lead to them, and all targets of those chains.
  private var concernedNames: Set<ServiceName> {
    let subjects = Set(steps.flatMap { ($0.old?.subjects ?? []) + ($0.new?.subjects ?? []) })
    return subjects.union(
      subjects.filter { !$0.scope.isAllNamespaces }.flatMap { service in
        context.state.in(service.scope).services(sharingChainsWith: service.name).map {
          ServiceName($0, in: service.scope)
        }
      })
  }
}

extension ConfigEntry {
  /// The services to which the entry sends traffic.
  private var targets: [ServiceName] {
    switch record {
    case let gateway as IngressGateway: gateway.listeners.flatMap(\.services).map { $0.target(from: scope) }
    case let gateway as TerminatingGateway: gateway.services.map { $0.target(from: scope) }
    case let route as HTTPRoute: route.rules.flatMap(\.services).map { $0.target(from: scope) }
    case let route as TCPRoute: route.services.map { $0.target(from: scope) }
    default: referencedServices
    }
  }

  /// The targets, the exported services, or both ends of the local intentions.
  var namedServices: [ServiceName] {
    if let entry = self.as(ExportedServices.self) {
      return entry.services.filter(\.namespace.isEmpty).map { ServiceName($0.name, in: scope) }
    }
    guard let entry = self.as(ServiceIntentions.self) else { return targets }
    return [entry.service] + entry.intentions.filter(\.sourcePeer.isEmpty).map(\.source)
  }

  /// The names of the services, gateways and certificates that the entry configures or uses.
  fileprivate var subjects: [ServiceName] {
    if [.proxyDefaults, .mesh, .samenessGroup].contains(kind) {
      return [ServiceName(anyService, in: scope.allNamespaces)]
    }
    let parents = self.as(HTTPRoute.self)?.parents ?? self.as(TCPRoute.self)?.parents ?? []
    let certificates = self.as(APIGateway.self)?.listeners.flatMap(\.tls.certificates) ?? []
    return [ConfigEntryID(self).service] + targets + (parents + certificates).map { $0.target(from: scope) }
  }
}

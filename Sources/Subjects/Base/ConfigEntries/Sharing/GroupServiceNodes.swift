package import ProconsulKernel
import ProconsulMeshRules
package import Model
package import ProconsulStore

/// The instances of a service at the first member of a sameness group that has a healthy one.
package struct GroupServiceNodes: CacheableQuery, NamespacedQuery {
  package typealias Reply = [ServiceInstance]?
  package static let method = "Health.GroupServiceNodes"

  private var group: String
  private var instances: HealthServiceNodes
  /// Whether only a group with `DefaultForFailover` counts, as in DNS.
  private var needsDefault = false

  package init(_ instances: HealthServiceNodes, group: String, needsDefault: Bool = false) {
    self.instances = instances
    self.group = group
    self.needsDefault = needsDefault
  }

  /// The value is nil if there is no such group.
  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceInstance]?> { find(in: state, for: nil).result }

  package func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<[ServiceInstance]?> {
    find(in: state, for: reader)
  }

  private func find(in state: StateSnapshot, for reader: Reader?) -> LimitedResult<[ServiceInstance]?> {
    var result = QueryResult<[ServiceInstance]?>(index: 0, value: nil, watch: [])
    guard let entry = result.follow(state.configEntry(.samenessGroup, group))?.as(SamenessGroup.self),
      entry.defaultForFailover || !needsDefault
    else { return LimitedResult(result) }
    // If no member has a healthy instance, return the instances of the first member that has any, so that the caller
    // sees why.
    var first: [ServiceInstance] = []
    for member in entry.orderedMembers {
      guard let answer = state.instances(instances, at: member, for: reader) else { continue }
      let found = result.follow(answer)
      if found.contains(where: { $0.checks.areHealthy(onlyPassing: instances.health == .passing) }) {
        first = found
        break
      }
      if first.isEmpty { first = found }
    }
    result.value = first
    return LimitedResult(result)
  }

  package func limit(_ reply: inout [ServiceInstance]?, to reader: Reader) -> Bool { false }

  package var request: GroupServiceRequest {
    var request = GroupServiceRequest()
    request.service = instances.request
    request.service.samenessGroup = group
    request.service.healthFilterType = instances.health.rawValue
    request.needsDefault = needsDefault
    return request
  }

  package init(request: GroupServiceRequest) throws(ServerError) {
    self.init(
      try HealthServiceNodes(request: request.service), group: request.service.samenessGroup,
      needsDefault: request.needsDefault)
  }

  package static func response(_ reply: [ServiceInstance]?) throws(ServerError) -> IndexedCheckServiceNodes {
    guard let reply else { throw .objectNotFound(MatchedPhrase.groupNotFound) }
    return HealthServiceNodes.response(reply)
  }

  package static func reply(_ response: IndexedCheckServiceNodes) -> [ServiceInstance]? {
    HealthServiceNodes.reply(response)
  }

  package static var replyIfNotFound: [ServiceInstance]?? { .some(nil) }
}

package struct GroupServiceRequest: RPCReadRequest {
  fileprivate var service = ServiceSpecificRequest()
  fileprivate var needsDefault = false

  package init() {}

  package var datacenter: String {
    get { service.datacenter }
    set { service.datacenter = newValue }
  }

  package var options: RPCQueryOptions {
    get { service.options }
    set { service.options = newValue }
  }

  package static let schema = Schema<GroupServiceRequest>("GroupServiceRequest") {
    $0.embed(\.service)
    $0.field("NeedsDefault", \.needsDefault)
  }
}

extension StateSnapshot {
  /// The result of a query about this namespace at a member of a sameness group; nil if the reader is not allowed to
  /// query that member.
  func instances(_ query: HealthServiceNodes, at member: SamenessGroupMember, for reader: Reader?) -> QueryResult<
    [ServiceInstance]
  >? {
    let place = member.twin(of: ServiceName(query.service, in: scope)).scope
    var query = query
    query.peer = member.peer
    query.importer = place == scope ? nil : scope.partition
    guard var result = try? query.answer(self.in(.default), in: place, for: reader?.in(place)).result else {
      return nil
    }
    result.watch = result.watch.map { $0.in(place) }
    return result
  }
}

import Model
import ProconsulAuthorization
import ProconsulHTTPServer
package import ProconsulKernel
import ProconsulRoutes
package import ProconsulStore

/// Tells client agents to discard the last good answers that they keep from an earlier cluster, and to use this
/// cluster.
struct ClusterAcceptance: DescribedWrite {
  static let method = "Operator.AcceptCluster"
  fileprivate static let key = "proconsul-cluster-accepted"

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    try context.require(.operatorWrite)
    var entry = SystemMetadataEntry()
    entry.key = Self.key
    entry.value = Secret("true")
    return .command(Command(SystemMetadataRequest(.upsert, entry))) { (result) throws(ServerError) in
      _ = try result.success(prefix: MatchedPhrase.applyFailed)
      return true
    }
  }

  static let arguments = describe("ClusterAcceptance") { _ in }

  typealias Response = Bool

  static let endpoint = Endpoint(
    "/v1/operator/accept-cluster", [],
    Route(
      .put, .servers, in: .datacenter, accept,
      doc: .init(
        "Tells client agents to use this cluster, which started empty and replaces an earlier cluster.",
        needs: "operator:write", isAddition: true)))

  private static func accept(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.write(ClusterAcceptance(), datacenter: request.datacenter) { exchange.bool($0) }
  }
}

extension StateSnapshot {
  package var clusterIdentity: ClusterIdentity {
    // Every probe from a client needs this value, so it comes from a query whose result the state caches.
    let firstRegistration = healthServiceNodes("consul").value.lazy.map(\.service.value.createIndex).min()
    // An upgraded cluster gets its ID after its servers have registered, which shows that it did not start empty.
    let isAccepted =
      !hasNoRestore(since: 0) || firstRegistration ?? .max < historyBeginning
      || systemMetadata(ClusterAcceptance.key) != nil
    return ClusterIdentity(
      id: historyID.isEmpty && firstRegistration == nil ? ClusterIdentity.undecided : historyID, isAccepted: isAccepted)
  }
}

import Model
import ProconsulAuthorization
import ProconsulHTTPServer
package import ProconsulKernel
package import ProconsulRoutes
import ProconsulSubjectAPI

/// The comparison of the servers' states. This subject has no table. This directory contains its command, request and
/// routes, and `Node/Comparison` does the work.
package enum ComparisonSubject: Subject {
  package static let commands: [any LogCommand.Type] = [ComparisonCommand.self]
  package static let writes: [any WriteRequest.Type] = [CompareStates.self]

  package static let endpoints = [
    Endpoint(
      "/v1/operator/state/compare", .essentialReads,
      Route(
        .put, .servers { _, _ in .operatorWrite }, in: .datacenter, compare(repairing: false),
        doc: .init("Compares the states of the servers now.", needs: "operator:write", isAddition: true))),
    Endpoint(
      "/v1/operator/state/repair", .essentialReads,
      Route(
        .put, .servers { _, _ in .operatorWrite }, in: .datacenter, compare(repairing: true),
        doc: .init(
          "Compares the servers' states, and starts sending a snapshot to each follower that differs from the majority.",
          needs: "operator:write", isAddition: true))),
  ]

  private static func compare(repairing: Bool) -> @Sendable (API, inout Request, Exchange) throws(HTTPError) -> Void {
    { _, request, exchange in
      var comparison = CompareStates()
      comparison.repairs = repairing
      exchange.write(comparison, datacenter: request.datacenter) { result in
        exchange.json { result.encodeJSON(&$0) }
      }
    }
  }
}

package import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulRoutes

/// The places where activity may be missing from a report.
package struct ReportGaps: Record {
  /// A sample of the agents that send no reports, because they run Consul.
  package var silentAgents: [String] = []
  /// The datacenters that did not respond, or that rejected the token.
  package var missingDatacenters: [String] = []
  /// Other reasons, as sentences for the operator.
  package var caveats: [String] = []

  package init() {}

  /// The gaps that a server knows of from gossip.
  init(_ server: ServerContext) {
    silentAgents = server.silentAgents
    guard let failed = server.components[AgentReleases.self]?.failedAgentCount, failed > 0 else { return }
    caveats = ["\(failed == 1 ? "An agent has" : "\(failed) agents have") failed and cannot report; see consul members"]
  }

  init(joining parts: [ReportGaps]) {
    for name in parts.flatMap(\.silentAgents) where !silentAgents.contains(name) { silentAgents.append(name) }
    for text in parts.flatMap(\.caveats) where !caveats.contains(text) { caveats.append(text) }
  }

  package static let schema = Schema<ReportGaps>("ReportGaps") {
    $0.field("SilentAgents", \.silentAgents, .omitEmpty)
    $0.field("MissingDatacenters", \.missingDatacenters, .omitEmpty)
    $0.field("Caveats", \.caveats, .omitEmpty)
  }
}

extension Exchange {
  /// Reads from all datacenters. The request fails only if the datacenter that it names fails.
  ///
  /// - Parameter answer: receives the results, starting with that datacenter's, and the names of the datacenters that
  ///   returned none.
  func readEverywhere<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions,
    _ answer: @escaping @Sendable (_ results: [Query.Reply], _ missing: [String]) -> Void
  ) {
    var options = options
    options.minIndex = 0
    let first = options.datacenter.isEmpty ? api.backend.datacenter : options.datacenter
    read(query, options) { [self, options] own in
      let others = api.components.required((any DatacenterDirectory).self).datacenters(on: loop).flatMap {
        [self] names in
        let results = names.filter { $0 != first }.map { name in
          var options = options
          options.datacenter = name
          let promise = loop.makePromise(of: (name: String, reply: Query.Reply?).self)
          api.backend.query(query, options, on: loop) { promise.succeed((name, try? $0.get().value)) }
          return promise.futureResult
        }
        return EventLoopFuture.whenAllSucceed(results, on: loop)
      }
      respond(others) { found in
        answer([own.value] + found.compactMap(\.reply), found.filter { $0.reply == nil }.map(\.name))
      }
    }
  }
}

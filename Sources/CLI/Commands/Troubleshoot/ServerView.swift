import ConsulClient
import Model

/// What the servers know about a proxy's upstreams, to compare with what Envoy has. `consul troubleshoot` adds it when a
/// flag names the agent or the query.
struct ServerView {
  /// A service that an Envoy cluster leads to.
  struct Target: Equatable {
    var service: String
    var datacenter: String

    /// Nil for clusters of prepared queries, peers and custom configuration.
    ///
    /// - Parameter cluster: `[HASH~][SUBSET.]SERVICE.default.DATACENTER.internal.TRUST-DOMAIN`
    init?(cluster: String) {
      let labels = cluster.split(separator: "~").last?.split(separator: ".") ?? []
      guard let mark = labels.lastIndex(of: "internal"), mark >= 3 else { return nil }
      service = String(labels[mark - 3])
      datacenter = String(labels[mark - 1])
    }
  }

  private let client: ConsulClient
  private let options: QueryOptions

  /// Nil without any of the flags: these commands also work where no agent can be reached.
  init?(_ invocation: Invocation) throws {
    let flags = [
      ClientFlags.address, ClientFlags.token, ClientFlags.tokenFile, ClientFlags.authorityFile,
      ClientFlags.authorityDirectory, ClientFlags.certificate, ClientFlags.key, ClientFlags.serverName,
      ClientFlags.datacenter,
    ]
    guard invocation[ClientFlags.stale] || flags.contains(where: { invocation[$0] != nil }) else { return nil }
    client = try invocation.client()
    options = invocation.queryOptions
  }

  /// A line for each service behind these upstreams. An agent that does not answer is part of the picture, not a failure.
  func lines(for upstreams: [EnvoyReport.Upstream], of source: String?) async throws -> [String] {
    var targets: [Target] = []
    for target in upstreams.flatMap(\.clusters).compactMap(Target.init) where !targets.contains(target) {
      targets.append(target)
    }
    var lines = ["==> Catalog and intentions"]
    for target in targets {
      var options = options
      options.datacenter = client.configuration.datacenter ?? target.datacenter
      var facts = [try await fact("instances") { try await instances(of: target.service, options) }]
      if let source {
        facts.append(try await fact("intentions") { try await intention(from: source, to: target.service, options) })
      }
      lines.append("\(target.service) in \(options.datacenter ?? ""): \(facts.joined(separator: "; "))")
    }
    return lines
  }

  private func fact(_ name: String, _ read: () async throws -> String) async throws -> String {
    do {
      return try await read()
    } catch let error as ClientError {
      return "\(name) unknown: \(error)"
    }
  }

  private func instances(of service: String, _ options: QueryOptions) async throws -> String {
    let response = try await client.perform(APIRequest("GET", "/v1/health/connect/\(service)", options))
    let all = try response.json().array ?? []
    let healthy = all.count { instance in
      !(instance["Checks"]?.array ?? []).contains { $0["Status"] == "critical" }
    }
    let isFiltered = response.header("X-Consul-Results-Filtered-By-ACLs") == "true"
    return "\(healthy) of \(all.count) instances healthy" + (isFiltered ? " (the token may not read all)" : "")
  }

  private func intention(from source: String, to service: String, _ options: QueryOptions) async throws -> String {
    let isAllowed = try await client.intentions.check(source: source, destination: service, options)
    return isAllowed ? "intentions allow \(source)" : "intentions deny \(source), or allow only some of its requests"
  }
}

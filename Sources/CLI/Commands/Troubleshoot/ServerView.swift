import ConsulClient
import Model
import ProconsulMeshRules

/// What the servers know about a proxy's upstreams, to compare with what the proxy has.
struct ServerView {
  /// A service that an Envoy cluster leads to.
  struct Target: Hashable {
    /// `[NAMESPACE/]SERVICE`
    var service: String
    var datacenter: String

    /// Nil for clusters of prepared queries, peers and custom configuration.
    ///
    /// - Parameter cluster: `[HASH~][SUBSET.]SERVICE.NAMESPACE.DATACENTER.internal.TRUST-DOMAIN`
    init?(cluster: String) {
      let labels = cluster.split(separator: "~").last?.split(separator: ".") ?? []
      guard let mark = labels.lastIndex(where: { $0 == "internal" || $0 == "internal-v1" }) else { return nil }
      let hasPartition = labels[mark] != "internal"
      let start = mark - (hasPartition ? 4 : 3)
      guard start >= 0 else { return nil }
      let scope = Scope(namespace: String(labels[start + 1]), partition: hasPartition ? String(labels[start + 2]) : "")
      service = ServiceName(String(labels[start]), in: scope).label
      datacenter = String(labels[mark - 1])
    }
  }

  private let client: ConsulClient
  private let options: QueryOptions
  private let hasTenancy: Bool

  init(_ invocation: Invocation) async throws {
    client = try invocation.impatientClient(.seconds(5))
    options = invocation.queryOptions
    // The error can be ignored here: if the agent does not respond, the requests that follow fail too.
    hasTenancy = (try? await client.hasTenancy()) == true
  }

  /// Expands a label to its full form. A proxy's labels omit the default namespace and partition, but a request would
  /// fill in the token's instead.
  private func spelledOut(_ label: String) -> String { hasTenancy ? ServiceName(label: label).fullLabel : label }

  /// Whether a flag names the agent or the query.
  static func isRequested(by invocation: Invocation) -> Bool {
    let flags = [
      ClientFlags.address, ClientFlags.token, ClientFlags.tokenFile, ClientFlags.authorityFile,
      ClientFlags.authorityDirectory, ClientFlags.certificate, ClientFlags.key, ClientFlags.serverName,
      ClientFlags.datacenter,
    ]
    return invocation[ClientFlags.stale] || flags.contains { invocation[$0] != nil }
  }

  /// What intentions say about each service behind these upstreams. The proxy at the other end enforces them, so this one
  /// cannot tell.
  func verdicts(for upstreams: [EnvoyReport.Upstream], of source: String?) async throws -> [Finding] {
    let targets = Self.targets(of: upstreams)
    guard let source, !targets.isEmpty else {
      let advice = "Run \"consul intention check\" in the cluster of the upstream"
      return upstreams.isEmpty
        ? [] : [Finding("proxy", .unknown, "Intentions were not checked for this upstream", remedy: advice)]
    }
    var findings: [Finding] = []
    for target in targets {
      do {
        findings.append(try await verdict(from: source, to: target))
      } catch let error as ClientError {
        let advice =
          "Pass an agent as -http-addr, and set -token to a token that has service:read for \(target.service)"
        findings.append(
          Finding("proxy", .unknown, "Intentions for \(target.service) were not checked: \(error)", remedy: advice))
      }
    }
    return findings
  }

  private func verdict(from source: String, to target: Target) async throws -> Finding {
    let options = options(for: target)
    let call = "\(source) to call \(target.service)"
    let (caller, callee) = (spelledOut(source), spelledOut(target.service))
    if try await client.intentions.check(source: caller, destination: callee, options) {
      return .good("Intentions allow \(call)")
    }
    let inspect = "Run \"consul intention match \(callee)\" to see the intentions"
    guard let all = try? await client.intentions.match(callee, by: "destination", options) else {
      return .problem("Intentions do not allow \(call), or only some of its requests", advice: [inspect])
    }
    let deciding = IntentionDecision(source: ServiceName(label: source), among: all, allowsByDefault: false).intention
    if deciding?.permissions.isEmpty == false {
      return Finding("proxy", .unknown, "Intentions allow \(call) with some requests only", remedy: inspect)
    }
    let cause = deciding.map { "the intention \($0.shownEnds.source) => \($0.shownEnds.destination) denies it" }
    return .problem(
      "Intentions do not allow \(call): \(cause ?? "none matches, and the default is deny")",
      advice: ["To allow it, run \"consul intention create -replace -allow \(caller) \(callee)\""])
  }

  private static func targets(of upstreams: [EnvoyReport.Upstream]) -> [Target] {
    upstreams.flatMap(\.clusters).compactMap(Target.init).withoutDuplicates
  }

  private func options(for target: Target) -> QueryOptions {
    var options = options
    options.datacenter = client.configuration.datacenter ?? target.datacenter
    return options
  }

  /// A line for each service behind these upstreams. An agent that does not answer is part of the picture, not a failure.
  func lines(for upstreams: [EnvoyReport.Upstream], of source: String?) async throws -> [String] {
    var lines = ["==> Catalog and intentions"]
    for target in Self.targets(of: upstreams) {
      let options = options(for: target)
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
    let service = ServiceName(label: service)
    var options = options
    if hasTenancy {
      options.namespace = service.namespace
      options.partition = service.partition
    }
    let response = try await client.perform(APIRequest("GET", "/v1/health/connect/\(service.name)", options))
    let all = try response.json().array ?? []
    let healthy = all.count { instance in
      !(instance["Checks"]?.array ?? []).contains { $0["Status"] == "critical" }
    }
    let isFiltered = response.header("X-Consul-Results-Filtered-By-ACLs") == "true"
    return "\(healthy) of \(all.count) instances healthy" + (isFiltered ? " (the token may not read all)" : "")
  }

  private func intention(from source: String, to service: String, _ options: QueryOptions) async throws -> String {
    let isAllowed = try await client.intentions.check(
      source: spelledOut(source), destination: spelledOut(service), options)
    return isAllowed ? "intentions allow \(source)" : "intentions deny \(source), or allow only some of its requests"
  }
}

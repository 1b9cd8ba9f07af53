import Model

/// Checks each step on the path from a local program to one of its upstreams.
struct ProxyDiagnosis {
  enum Target: Equatable {
    case name(String)
    /// A virtual address.
    case address(String)

    func matches(_ upstream: EnvoyReport.Upstream) -> Bool {
      switch self {
      case .name(let name): upstream.addresses.isEmpty && upstream.name == name
      case .address(let address): upstream.addresses.contains(address)
      }
    }
  }

  var findings: [Finding]

  init(of target: Target, in proxy: some ProxyFacts, at time: Timestamp) {
    findings = Self.state(of: proxy, at: time) + Self.path(to: target, in: proxy)
  }

  var hasProblem: Bool { findings.contains { $0.status == .critical } }

  /// The findings that affect all upstreams.
  private static func state(of proxy: some ProxyFacts, at time: Timestamp) -> [Finding] {
    let invalid = proxy.invalidCertificates(at: time).joined(separator: ", ")
    let refused = proxy.rejectedConfigurations
    let failed = proxy.connectFailures
    let name = type(of: proxy).name
    return [
      invalid.isEmpty
        ? .good("Certificates are valid")
        : .problem(
          "Certificates are expired or not valid yet: \(invalid)",
          advice: [
            "Compare the clocks of this host and of the servers",
            "Check in the agent's log why the certificates were not renewed",
          ]),
      refused == 0
        ? .good("\(name) has 0 rejected configurations")
        : .problem(
          "\(name) has \(refused) rejected configurations",
          advice: ["Run \"consul connect proxies\" to see whether the proxy is still behind"], items: proxy.refusals),
      failed == 0
        ? .good("\(name) has detected 0 connection failure(s)")
        : .problem(
          "\(name) has detected \(failed) connection failure(s)",
          advice: ["Check that the instances of its upstreams can be reached from this host"]),
    ]
  }

  private static func path(to target: Target, in proxy: some ProxyFacts) -> [Finding] {
    let found = proxy.upstreams.first(where: target.matches)
    guard let found else {
      let advice = "Run \"consul troubleshoot upstreams\" to list the proxy's upstreams"
      switch target {
      case .name(let name):
        return [
          .problem(
            "No listener for upstream \(name.goQuoted) found",
            advice: [
              "Check that the proxy's registration has an upstream of that name",
              "A service of another partition or of a peer has to be exported to the proxy's partition", advice,
            ])
        ]
      case .address(let address):
        return [
          .problem(
            "No listener for upstream \(address.goQuoted) found",
            advice: ["Check that intentions allow this service to call the upstream", advice])
        ]
      }
    }
    let ending = "for upstream \(found.name.goQuoted) found"
    let route: Finding =
      found.hasRoutes
      ? .good("Route \(ending)")
      : .problem(
        "No route \(ending)", advice: ["Check the service-router and service-splitter entries of the upstream"])
    return [.good("Listener \(ending)"), route] + found.clusters.flatMap { examine($0, proxy, ending) }
  }

  private static func examine(_ cluster: String, _ proxy: some ProxyFacts, _ ending: String) -> [Finding] {
    let name = cluster.goQuoted
    guard proxy.hasCluster(cluster) else {
      return [
        .problem(
          "No cluster \(name) \(ending)",
          advice: ["Check that the upstream is registered", "Check the service-resolver entry of the upstream"])
      ]
    }
    return [
      .good("Cluster \(name) \(ending)"),
      proxy.hasHealthyEndpoints(cluster)
        ? .good("Healthy endpoints for cluster \(name) \(ending)")
        : .problem(
          "No healthy endpoints for cluster \(name) \(ending)",
          advice: [
            "Look for failing health checks on the upstream's instances",
            "Run \"consul catalog services\" to see whether the upstream is registered",
            "Make sure that each of its instances has a running sidecar",
          ]),
    ]
  }

  /// One line for each finding and each piece of advice.
  var lines: [String] {
    findings.flatMap { finding in
      let mark = [.passing: "✓", .unknown: "?"][finding.status] ?? "!"
      let advice = finding.items + finding.remedy.split(separator: "\n").map(String.init)
      return [" \(mark) \(finding.text)"] + advice.map { "   -> " + $0 }
    }
  }
}

extension Finding {
  static func good(_ text: String) -> Finding { Finding("proxy", .passing, text) }

  static func problem(_ text: String, advice: [String], items: [String] = []) -> Finding {
    Finding("proxy", .critical, text, remedy: advice.joined(separator: "\n"), items: items)
  }
}

import Model
import ProconsulMeshRules
import ProconsulProxySpec

extension ExtensionRun {
  /// `builtin/aws/lambda`: requests to the upstream invoke an AWS Lambda function.
  mutating func callLambda() throws(ExtensionError) {
    let arn = arguments["ARN"]
    let parts = arn.split(separator: ":", omittingEmptySubsequences: false)
    guard parts.count >= 7, parts[0] == "arn", !parts[3].isEmpty else {
      throw ExtensionError("\(arn.goQuoted) is not the ARN of a function")
    }
    let host = "lambda.\(parts[3]).amazonaws.com"
    var clusters: Set<String> = []
    var isCalled = false
    for index in messages.indices where messages[index].type == .cluster && messages[index].upstream == upstream {
      clusters.insert(messages[index].name)
      messages[index].message = Self.cluster(instead: messages[index].message, at: host)
    }

    let filter = Dynamic.part(
      "envoy.filters.http.aws_lambda", "filters.http.aws_lambda.v3.Config",
      [
        "arn": .string(arn),
        "payloadPassthrough": .flag(arguments["PayloadPassthrough"].lowercased() == "true"),
        // Case-sensitive, as in Consul.
        "invocationMode": arguments["InvocationMode"] == "asynchronous" ? "ASYNCHRONOUS" : nil,
      ])
    let tables = messages.filter { $0.type == .routes && $0.message.leads(to: clusters) }.map {
      Dynamic.string($0.name)
    }
    for index in messages.indices where messages[index].type == .listener && messages[index].direction != .inbound {
      try messages[index].changeChains { (chain) throws(ExtensionError) in
        let settings = chain.forwarding
        let isConcerned =
          settings["routeConfig"]?.leads(to: clusters) == true
          || settings["rds"]?["routeConfigName"].map(tables.contains) == true
        guard chain.isHTTP, isConcerned else { return }
        try chain.insert(filter)
        chain.forwarding.set("stripAnyHostPort", true)
        isCalled = true
      }
    }
    if !isCalled { throw ExtensionError("the proxy has no HTTP route to \(upstream)") }
  }

  private static func cluster(instead cluster: Dynamic, at host: String) -> Dynamic {
    let name = cluster["name"]?.string ?? ""
    return .message([
      "name": .string(name),
      "type": "LOGICAL_DNS",
      "connectTimeout": cluster["connectTimeout"],
      "dnsLookupFamily": "V4_ONLY",
      "transportSocket": .part("tls", "transport_sockets.tls.v3.UpstreamTlsContext", ["sni": "*.amazonaws.com"]),
      "metadata": ["filterMetadata": ["com.amazonaws.lambda": ["egress_gateway": true]]],
      "loadAssignment": .assignment([ProxyEndpoint(host, 443)], of: name),
    ])
  }
}

extension Dynamic {
  /// Whether routes lead to one of these clusters.
  fileprivate func leads(to clusters: Set<String>) -> Bool {
    for host in self["virtualHosts"]?.array ?? [] {
      for route in host["routes"]?.array ?? [] {
        let action = route["route"]
        if let name = action?["cluster"]?.string, clusters.contains(name) { return true }
        for part in action?["weightedClusters"]?["clusters"]?.array ?? [] {
          if let name = part["name"]?.string, clusters.contains(name) { return true }
        }
      }
    }
    return false
  }
}

import ConsulClient
import Model

/// Which of the agent's proxies a command is to run.
enum ProxyChoice {
  static let proxyID = Flag.string(
    "proxy-id", "Id of the proxy's registration on the agent. Can also be set with CONNECT_PROXY_ID.")
  private static let sidecarFor = Flag.string(
    "sidecar-for",
    "Id of the service whose sidecar to start. The service must have exactly one sidecar on the agent. Can "
      + "also be set with CONNECT_SIDECAR_FOR."
  )
  static let nodeName = Flag.string(
    "node-name",
    "Node of a proxy that is registered directly in the catalog instead of with the agent. Requires -proxy-id.")

  static let flags = [proxyID.any, sidecarFor.any]

  /// "" if none is named.
  static func id(_ invocation: Invocation) -> String {
    invocation[proxyID].isEmpty ? invocation.environment["CONNECT_PROXY_ID"] ?? "" : invocation[proxyID]
  }

  /// The node of a proxy that is registered in the catalog only; "" for a proxy of the agent.
  static func node(_ invocation: Invocation) throws(CommandFailure) -> String {
    let node = invocation[nodeName]
    if !node.isEmpty, id(invocation).isEmpty { throw CommandFailure("'-node-name' requires '-proxy-id'") }
    if node.isEmpty, !invocation[AgentlessFlags.servers].isEmpty {
      throw CommandFailure("-server is for a proxy that is registered in the catalog: pass -node-name and -proxy-id")
    }
    return node
  }

  /// The service whose sidecar to run; "" if none is named.
  static func service(_ invocation: Invocation) -> String {
    invocation[sidecarFor].isEmpty ? invocation.environment["CONNECT_SIDECAR_FOR"] ?? "" : invocation[sidecarFor]
  }

  /// The only sidecar of a service, or the agent's only gateway of a kind.
  static func find(
    _ invocation: Invocation, _ gateway: GatewayRegistration?, _ client: ConsulClient
  ) async throws -> NodeService {
    let service = service(invocation)
    let filter: String
    let name: String
    if let gateway {
      filter = "Kind == \(gateway.kind.goQuoted)"
      name = "\(gateway.kind) services registered with this agent"
    } else if !service.isEmpty {
      filter = "Kind == \"connect-proxy\" and Proxy.DestinationServiceID == \(service.goQuoted)"
      name = "sidecar proxy registered for \(service)"
    } else {
      throw CommandFailure("No proxy selected: pass -sidecar-for, -proxy-id or -gateway")
    }
    let found = try await explaining("Failed to look up the proxy at the agent") {
      try await client.mesh.registrations(matching: filter)
    }
    guard let first = found.first else {
      // The agent silently filters out what a token may not read.
      let policy = try? await client.send(APIRequest("GET", "/v1/status/leader")).header("X-Consul-Default-Acl-Policy")
      throw CommandFailure("No \(name)" + (policy == "deny" ? ", or the token (-token) may not read it" : ""))
    }
    guard found.count == 1 else {
      let ids = found.map(\.id).joined(separator: ", ")
      throw CommandFailure(
        "More than one \(name). Choose one with -proxy-id: \(ids)")
    }
    return first
  }
}

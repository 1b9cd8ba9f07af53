import Basics
import Model
import ProconsulOutbound

/// `provider=k8s`: pods that are running and ready. Needs only the permission to list pods in their namespace.
struct KubernetesProvider: Provider {
  private static let portAnnotation = "consul.hashicorp.com/auto-join-port"

  private let kubeconfig: String?
  private let namespace: String
  private let labels: String?
  private let fields: String?
  private let usesHostNetwork: Bool

  init(_ settings: inout QuerySettings) throws(DiscoveryError) {
    kubeconfig = settings.optional("kubeconfig")
    namespace = settings.optional("namespace") ?? "default"
    guard namespace.isName(allowing: "-") else {
      throw DiscoveryError("namespace is invalid: it has only letters, digits and hyphens")
    }
    labels = settings.optional("label_selector")
    fields = settings.optional("field_selector")
    usesHostNetwork = try settings.flag("host_network")
  }

  func addresses(_ lookup: Lookup) async throws -> [String] {
    let server = try await KubernetesServer.find(kubeconfig: kubeconfig, lookup)
    return try await lookup.pages { cursor in
      var request = OutboundRequest.get(
        "\(server.url)/api/v1/namespaces/\(namespace)/pods",
        [("labelSelector", labels), ("fieldSelector", fields), ("limit", "100"), ("continue", cursor)],
        headers: [("Accept", "application/json")])
      request.route = server.route
      if let authorization = server.authorization { request.headers.append(("Authorization", authorization.revealed)) }
      let page = try await lookup.json(request)
      return (page.list("items").compactMap(address(of:)), page["metadata"]?["continue"]?.string)
    }
  }

  /// Nil for a pod that cannot be joined.
  private func address(of pod: Dynamic) -> String? {
    guard let status = pod["status"], status["phase"]?.string == "Running",
      !status.list("conditions").contains(where: { $0["type"]?.string == "Ready" && $0["status"]?.string != "True" }),
      let address = status[usesHostNetwork ? "hostIP" : "podIP"]?.ipAddress
    else { return nil }
    guard let annotation = pod["metadata"]?["annotations"]?[Self.portAnnotation]?.text else { return address }
    let ports = pod["spec"]?.list("containers").flatMap { $0.list("ports") } ?? []
    let named = ports.first { $0["name"]?.string == annotation }?[usesHostNetwork ? "hostPort" : "containerPort"]
    guard let port = named?.int ?? Int64(annotation), (1...65535).contains(port) else { return nil }
    return HostAndPort.join(address, Int(port))
  }
}

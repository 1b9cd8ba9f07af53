import Basics
import Model
import ProconsulOutbound

/// An API server, and the credentials for it.
struct KubernetesServer {
  private static let serviceAccount = "/var/run/secrets/kubernetes.io/serviceaccount"

  /// Without a final slash.
  var url: String
  var route = OutboundRoute()
  /// The value of the header.
  var authorization: Secret?

  /// From the named kubeconfig. Without one, from `~/.kube/config` if that can be loaded, else from the pod's service account.
  static func find(kubeconfig: String?, _ lookup: Lookup) async throws -> KubernetesServer {
    if let kubeconfig { return try await Kubeconfig(path: kubeconfig, lookup).server() }
    let usual: Kubeconfig
    do {
      guard let home = lookup.variable("HOME") else { throw DiscoveryError("HOME is not set") }
      usual = try await Kubeconfig(path: "\(home)/.kube/config", lookup)
    } catch {
      if let own = try await ofThisPod(lookup) { return own }
      throw DiscoveryError("this is not a pod, and there is no usable kubeconfig (\(error)): add kubeconfig=")
    }
    return try await usual.server()
  }

  /// Nil outside of a pod.
  private static func ofThisPod(_ lookup: Lookup) async throws -> KubernetesServer? {
    guard let host = lookup.variable("KUBERNETES_SERVICE_HOST"),
      let port = lookup.variable("KUBERNETES_SERVICE_PORT").flatMap({ Int($0) })
    else { return nil }
    var server = KubernetesServer(url: "https://\(HostAndPort.join(host, port))")
    do {
      server.useToken(try await lookup.text(ofFile: "\(serviceAccount)/token"), lookup)
      server.route.trust = .authorities(try await lookup.text(ofFile: "\(serviceAccount)/ca.crt"))
    } catch {
      throw DiscoveryError("the pod has no service account (\(error)): set automountServiceAccountToken")
    }
    return server
  }

  mutating func useToken(_ token: String, _ lookup: Lookup) {
    authorization = Secret("Bearer \(lookup.use(Secret(token.trimmed)))")
  }
}

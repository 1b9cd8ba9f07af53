import ConsulClient
import Model

/// Lets go of a resource that is being deleted and waits for consul-k8s.
struct FinalizerRelease: Sendable, Equatable {
  private static let finalizer: Dynamic = "finalizers.consul.hashicorp.com"

  private let version: String
  private let others: [Dynamic]

  /// Nil for any other resource.
  init?(_ resource: KubernetesObject) {
    let finalizers = resource.json.member("metadata").items("finalizers")
    guard resource.isTerminating, finalizers.contains(Self.finalizer) else { return nil }
    version = resource.version
    others = finalizers.filter { $0 != Self.finalizer }
  }

  func carryOut(at path: String, _ api: KubernetesAPI) async throws {
    do {
      try await api.patch(path, ["metadata": ["finalizers": .array(others)]], ifVersion: version)
    } catch let error as ClientError where error.isNotFound || error.isConflict {}
  }
}

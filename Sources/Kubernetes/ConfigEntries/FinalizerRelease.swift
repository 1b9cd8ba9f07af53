import Model

/// Removes the consul-k8s finalizer from a resource that is being deleted.
struct FinalizerRelease: Sendable, Equatable {
  private static let finalizer: Dynamic = "finalizers.consul.hashicorp.com"

  private let version: String
  private let others: [Dynamic]

  /// Returns nil unless the resource is being deleted and is waiting for consul-k8s.
  init?(_ resource: KubernetesObject) {
    let finalizers = resource.json.member("metadata").items("finalizers")
    guard resource.isTerminating, finalizers.contains(Self.finalizer) else { return nil }
    version = resource.version
    others = finalizers.filter { $0 != Self.finalizer }
  }

  func carryOut(for resource: ObjectReference, _ round: Round) async throws {
    try await round.patch(
      "remove the finalizer", resource, ["metadata": ["finalizers": .array(others)]], ifVersion: version)
  }
}

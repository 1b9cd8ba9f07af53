import ConsulClient
import Model

/// The StatefulSet of the servers, as one of its pods sees it.
struct ServerSet: Sendable {
  let name: String
  let api: KubernetesAPI

  /// How many servers should run; nil if all of them are stopped or uninstalled, in which case they keep their votes.
  func size() async throws -> Int? {
    do {
      return Self.size(of: try await api.get("/apis/apps/v1/namespaces/\(api.namespace)/statefulsets/\(name)"))
    } catch ClientError.unexpectedStatus(let code, _) where code == 401 || code == 403 {
      // Uninstalling also deletes the pod's account and role.
      return nil
    }
  }

  static func size(of set: KubernetesObject?) -> Int? {
    guard let set, !set.isTerminating, let replicas = set.spec.integer("replicas"), replicas > 0 else { return nil }
    return replicas
  }
}

import ConsulClient
import Model

/// A key that records which Kubernetes cluster owns a name. Two clusters with the same name would remove each other's
/// instances and entries.
struct ClusterClaim {
  static let folder = "consul-k8s/clusters/"

  let name: String
  let client: ConsulClient
  let api: KubernetesAPI

  /// - Parameter overrides: true for the cluster that runs the servers, because their data may come from a snapshot of
  ///   a previous cluster.
  func make(overrides: Bool) async throws {
    // The UID of kube-system is the conventional way to identify a cluster.
    guard let own = try await api.get("/api/v1/namespaces/kube-system")?.uid else {
      throw ObjectProblem("kube-system does not exist")
    }
    let path = "/v1/kv/\(Self.folder)\(name)"
    try await client.perform(
      APIRequest("PUT", path, QueryOptions(), ["cas": overrides ? nil : "0"], body: Array(own.utf8)))
    guard
      try await client.perform(APIRequest("GET", path, QueryOptions(), ["raw": "1", "consistent": "1"])).text == own
    else {
      throw ObjectProblem(
        "another Kubernetes cluster has the name \(name.goQuoted). Choose another clusterName; or, if that cluster is gone, "
          + "run `consul kv delete \(Self.folder)\(name)`")
    }
  }
}

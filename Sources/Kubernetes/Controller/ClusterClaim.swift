import ConsulClient
import Model

/// A key that says which Kubernetes cluster has a name. Two with the same would remove each other's instances and entries.
struct ClusterClaim {
  static let folder = "consul-k8s/clusters/"

  let name: String
  let client: ConsulClient
  let api: KubernetesAPI

  /// - Parameter overrides: true for the cluster that has the servers, whose data may come from a snapshot of its predecessor.
  func make(overrides: Bool) async throws {
    // The usual way to identify a cluster.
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

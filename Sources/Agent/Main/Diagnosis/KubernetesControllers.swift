import Model

/// Finds the Kubernetes clusters that have had a controller, and have none now. A running controller keeps the key
/// `consul-k8s/clusters/NAME/controller` locked.
enum KubernetesControllers {
  static let folder = "consul-k8s/clusters/"
  private static let suffix = "/controller"

  /// - Parameter entries: the keys in `folder`.
  static func findings(_ entries: [KVEntry]) -> [Finding] {
    let keys = entries.filter { $0.key.dropFirst(folder.count).hasSuffix(suffix) }
    let problems = keys.filter(\.session.isEmpty).map { entry in
      let cluster = String(entry.key.dropFirst(folder.count).dropLast(suffix.count))
      return Finding(
        "kubernetes", .warning,
        "No controller runs for the Kubernetes cluster \(cluster.goQuoted), so changes to its pods and resources do "
          + "not reach the servers.",
        remedy: "Check the Deployment consul-controller and its log. If you have uninstalled it, or gone back to an "
          + "older release, run `consul kv delete \(entry.key)`.")
    }
    if keys.isEmpty || !problems.isEmpty { return problems }
    return [Finding("kubernetes", .passing, "Every Kubernetes cluster has a running controller.")]
  }
}

import Model

/// A kind of object of the Kubernetes API.
struct ObjectKind: Sendable, Hashable {
  static let pod = ObjectKind("v1", "Pod")
  static let service = ObjectKind("v1", "Service")
  static let serviceAccount = ObjectKind("v1", "ServiceAccount")
  static let secret = ObjectKind("v1", "Secret")
  static let event = ObjectKind("v1", "Event")
  static let endpointSlice = ObjectKind("discovery.k8s.io/v1", "EndpointSlice")
  static let deployment = ObjectKind("apps/v1", "Deployment")

  let version: String
  let name: String
  private let plural: String

  init(_ version: String, _ name: String, plural: String? = nil) {
    self.version = version
    self.name = name
    self.plural = plural ?? name.lowercased() + "s"
  }

  /// - Parameter namespace: nil selects all namespaces.
  func path(in namespace: String?) -> String {
    (version == "v1" ? "/api/" : "/apis/") + version + (namespace.map { "/namespaces/\($0)" } ?? "") + "/\(plural)"
  }
}

/// Names one object, which may no longer exist.
struct ObjectReference: Sendable, Hashable, CustomStringConvertible {
  let kind: ObjectKind
  let name: String
  /// "" for an object of the whole cluster.
  let namespace: String
  /// "" if it is not known.
  let uid: String

  init(_ kind: ObjectKind, _ name: String, in namespace: String, uid: String = "") {
    self.kind = kind
    self.name = name
    self.namespace = namespace
    self.uid = uid
  }

  init(_ kind: ObjectKind, _ object: KubernetesObject) {
    self.init(kind, object.name, in: object.namespace, uid: object.uid)
  }

  init(_ pod: MeshPod) { self.init(.pod, pod.name, in: pod.namespace, uid: pod.uid) }

  /// Parses the `description` of a Pod or a Service; nil for any other text.
  init?(description: String) {
    let words = description.split { " /".contains($0) }.map(String.init)
    guard words.count == 3, let kind = [ObjectKind.pod, .service].first(where: { $0.name == words[0] }) else {
      return nil
    }
    self.init(kind, words[2], in: words[1])
  }

  var key: String { "\(namespace)/\(name)" }
  var path: String { "\(kind.path(in: namespace.isEmpty ? nil : namespace))/\(name)" }
  var description: String { "\(kind.name) \(namespace.isEmpty ? name : key)" }
}

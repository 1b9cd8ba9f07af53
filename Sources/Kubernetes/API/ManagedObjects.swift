import Basics
import ConsulClient
import Model

/// The objects of one kind that the controller creates. They carry its label, and it never modifies objects without
/// that label.
struct ManagedObjects: Sendable {
  struct Kind: Sendable {
    static let service = Kind(version: "v1", name: "Service")
    static let serviceAccount = Kind(version: "v1", name: "ServiceAccount")
    static let secret = Kind(version: "v1", name: "Secret")
    static let endpointSlice = Kind(version: "discovery.k8s.io/v1", name: "EndpointSlice")
    static let deployment = Kind(version: "apps/v1", name: "Deployment")

    let version: String
    let name: String

    /// - Parameter namespace: nil selects all namespaces.
    func path(in namespace: String?) -> String {
      (version == "v1" ? "/api/" : "/apis/") + version + (namespace.map { "/namespaces/\($0)" } ?? "")
        + "/\(name.lowercased())s"
    }
  }

  private static let label = Annotations.prefix + "made-for"
  /// The annotation with a digest of the wanted object. It reveals fields that are no longer wanted, which a comparison
  /// of the wanted fields would miss.
  private static let digest = Annotations.prefix + "digest"

  let cache: ResourceCache<KubernetesObject>
  private let kind: Kind
  private let purpose: String
  private let api: KubernetesAPI

  /// - Parameter purpose: the value of the label.
  init(
    _ kind: Kind, for purpose: String, in namespace: String?, _ api: KubernetesAPI,
    changed: @escaping @Sendable () -> Void
  ) {
    self.kind = kind
    self.purpose = purpose
    self.api = api
    cache = ResourceCache(kind.path(in: namespace), labels: "\(Self.label)=\(purpose)", api, changed: changed) { $0 }
  }

  /// Writes the objects that differ, and deletes those that are neither wanted nor kept. Does nothing until the first
  /// list is complete.
  ///
  /// - Parameter kept: selects the objects to leave unchanged.
  /// - Returns: the reasons why objects were not written, by object key.
  func reconcile(_ wanted: [KubernetesObject], keeping kept: (KubernetesObject) -> Bool = { _ in false }) async throws
    -> [String: String]
  {
    guard let all = cache.values else { return [:] }
    var unwanted = Dictionary(all.map { ($0.key, $0) }) { first, _ in first }
    var problems: [String: String] = [:]
    for object in wanted {
      let whole = marked(object)
      let present = unwanted.removeValue(forKey: object.key)
      if present?.json.includes(whole) == true { continue }
      if present == nil, let other = try await api.get(path(of: object)), other.labels[Self.label] != purpose {
        problems[object.key] = "the \(kind.name) \(object.key) is not managed by this controller"
        continue
      }
      var typed = whole
      typed.set("apiVersion", .string(kind.version))
      typed.set("kind", .string(kind.name))
      do {
        try await api.apply(path(of: object), typed)
      } catch ClientError.unexpectedStatus(let code, let reason) where code < 500 {
        problems[object.key] = reason
      }
    }
    for object in unwanted.values where !kept(object) && !object.isTerminating {
      try await api.delete(path(of: object))
    }
    return problems
  }

  private func path(of object: KubernetesObject) -> String { "\(kind.path(in: object.namespace))/\(object.name)" }

  private func marked(_ object: KubernetesObject) -> Dynamic {
    var metadata = object.json.member("metadata")
    metadata.set("labels", Dynamic(texts: object.labels.merging([Self.label: purpose]) { $1 }))
    metadata.set(
      "annotations",
      Dynamic(texts: object.annotations.merging([Self.digest: Identifier.derived(from: object.json.json)]) { $1 }))
    var json = object.json
    json.set("metadata", metadata)
    return json
  }
}

extension Dynamic {
  /// Whether this value contains everything in `part`. Equality would not work, because Kubernetes adds defaults and
  /// omits empty fields.
  func includes(_ part: Dynamic) -> Bool {
    if let members = part.object { return members.allSatisfy { member($0.key).includes($0.value) } }
    guard let elements = part.array else { return self == part || (self == .null && ["", false, 0].contains(part)) }
    return (array ?? []).count == elements.count && zip(array ?? [], elements).allSatisfy { $0.includes($1) }
  }
}

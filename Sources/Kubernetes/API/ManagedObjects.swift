import Basics
import Model

/// The objects of one kind that the controller creates. They carry its label, and it never modifies objects without
/// that label.
struct ManagedObjects: Sendable {
  private static let label = Annotations.prefix + "made-for"
  /// The annotation with a digest of the wanted object. It reveals fields that are no longer wanted, which a comparison
  /// of the wanted fields would miss.
  private static let digest = Annotations.prefix + "digest"

  let cache: ResourceCache<KubernetesObject>
  private let kind: ObjectKind
  private let purpose: String

  /// - Parameter purpose: the value of the label.
  init(
    _ kind: ObjectKind, for purpose: String, in namespace: String?, _ api: KubernetesAPI,
    changed: @escaping @Sendable () -> Void
  ) {
    self.kind = kind
    self.purpose = purpose
    cache = ResourceCache(kind.path(in: namespace), labels: "\(Self.label)=\(purpose)", api, changed: changed) { $0 }
  }

  /// Writes the objects that differ, and deletes those that are neither wanted nor kept. Does nothing until the first
  /// list is complete.
  ///
  /// - Parameter kept: selects the objects to leave unchanged.
  /// - Returns: why objects were not written, by the key of their owner.
  @discardableResult
  func reconcile(
    _ wanted: [KubernetesObject], _ round: Round, keeping kept: (KubernetesObject) -> Bool = { _ in false }
  )
    async throws -> [String: StepFailure]
  {
    guard let all = cache.values else { return [:] }
    var unwanted = Dictionary(all.map { ($0.key, $0) }) { first, _ in first }
    var failures: [String: StepFailure] = [:]
    for object in wanted {
      let whole = marked(object)
      let present = unwanted.removeValue(forKey: object.key)
      if present?.json.includes(whole) == true { continue }
      let target = ObjectReference(kind, object)
      let failure = try await round.write("write the \(target)", for: owner(of: object)) {
        try await apply(whole, to: target, isNew: present == nil, round.api)
      }
      if let failure { failures[owner(of: object).key] = failure }
    }
    // An object stays if the one that replaces it could not be written.
    for object in unwanted.values where !kept(object) && !object.isTerminating && failures[owner(of: object).key] == nil
    {
      let target = ObjectReference(kind, object)
      try await round.write("delete the \(target)", for: owner(of: object)) { try await round.api.delete(target.path) }
    }
    return failures
  }

  private func apply(_ object: Dynamic, to target: ObjectReference, isNew: Bool, _ api: KubernetesAPI) async throws {
    if isNew, let other = try await api.get(target.path), other.labels[Self.label] != purpose {
      throw ObjectProblem("the \(target) is not managed by this controller")
    }
    var typed = object
    typed.set("apiVersion", .string(kind.version))
    typed.set("kind", .string(kind.name))
    try await api.apply(target.path, typed)
  }

  /// The object that this one was made for, or else the object itself.
  private func owner(of object: KubernetesObject) -> ObjectReference {
    if let owner = object.json.member("metadata").items("ownerReferences").first {
      return ObjectReference(
        ObjectKind(owner.text("apiVersion"), owner.text("kind")), owner.text("name"), in: object.namespace,
        uid: owner.text("uid"))
    }
    let service = kind == .endpointSlice ? object.labels["kubernetes.io/service-name"] : nil
    return service.map { ObjectReference(.service, $0, in: object.namespace) } ?? ObjectReference(kind, object)
  }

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

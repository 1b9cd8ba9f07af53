import Model

/// Any object of the Kubernetes API, as JSON with the metadata that all of them have.
struct KubernetesObject: Sendable, Equatable {
  let json: Dynamic

  init(_ json: Dynamic) { self.json = json }

  private var metadata: Dynamic { json.member("metadata") }
  var spec: Dynamic { json.member("spec") }
  var status: Dynamic { json.member("status") }

  var name: String { metadata.text("name") }
  var namespace: String { metadata.text("namespace") }
  var uid: String { metadata.text("uid") }
  var version: String { metadata.text("resourceVersion") }
  var generation: Int64 { metadata["generation"]?.int ?? 0 }
  /// RFC 3339 in UTC, so that it sorts as text.
  var createdAt: String { metadata.text("creationTimestamp") }
  var isTerminating: Bool { !metadata.text("deletionTimestamp").isEmpty }
  var labels: [String: String] { metadata.texts("labels") }
  var annotations: [String: String] { metadata.texts("annotations") }

  /// `namespace/name`
  var key: String { "\(namespace)/\(name)" }

  /// An element for `ownerReferences`. An object that has it is deleted together with this object.
  func ownerReference(apiVersion: String, kind: String) -> Dynamic {
    ["apiVersion": .string(apiVersion), "kind": .string(kind), "name": .string(name), "uid": .string(uid)]
  }

  /// Orders objects by age. The oldest object wins a conflict.
  static func isOlder(_ a: Self, _ b: Self) -> Bool { (a.createdAt, a.key) < (b.createdAt, b.key) }
}

/// Kubernetes omits what is empty, so a missing member reads as an empty one.
extension Dynamic {
  func member(_ key: String) -> Dynamic { self[key] ?? .null }
  func text(_ key: String) -> String { self[key]?.string ?? "" }
  func items(_ key: String) -> [Dynamic] { self[key]?.array ?? [] }
  func integer(_ key: String) -> Int? { self[key]?.int.flatMap { Int(exactly: $0) } }

  func texts(_ key: String) -> [String: String] {
    Dictionary((self[key]?.object?.members ?? []).map { ($0.key, $0.value.string ?? "") }) { _, last in last }
  }

  init(texts: [String: String]) {
    self = .object(DynamicObject(texts.sorted { $0.key < $1.key }.map { ($0.key, .string($0.value)) }))
  }

  init(texts: [String]) { self = .array(texts.map(Dynamic.string)) }
  init(integer: Int) { self = .int(Int64(integer)) }
}

/// Why an object cannot be used, for whoever wrote it.
struct ObjectProblem: Error, Equatable, CustomStringConvertible {
  let description: String

  init(_ description: String) { self.description = description }
}

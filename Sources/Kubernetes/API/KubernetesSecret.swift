import ConsulClient
import Model

/// A Secret in this pod's namespace.
struct KubernetesSecret: Sendable {
  let name: String
  let api: KubernetesAPI

  private var path: String { "/api/v1/namespaces/\(api.namespace)/secrets/\(name)" }

  /// Returns the values, after storing those that `change` returns. Of several pods that try at once, one succeeds, and the
  /// others get its values.
  @discardableResult
  func values(
    updatedBy change: ([String: String]) throws -> [String: String]? = { _ in nil }
  ) async throws -> [String: String] {
    while true {
      let secret = try await api.get(path)
      let present = try (secret?.json.texts("data") ?? [:]).mapValues {
        String(decoding: try Base64.decode($0).get(), as: UTF8.self)
      }
      guard let changes = try change(present) else { return present }
      guard let secret else {
        try await create()
        continue
      }
      do {
        let data = Dynamic(texts: changes.mapValues { Base64.encode(Array($0.utf8)) })
        try await api.patch(path, ["data": data], ifVersion: secret.version)
        return present.merging(changes) { _, new in new }
      } catch let error as ClientError where error.isConflict {
        continue
      }
    }
  }

  /// Creates the Secret without data, so that no harm is done if another pod created it first.
  private func create() async throws {
    do {
      try await api.apply(
        path, ["apiVersion": "v1", "kind": "Secret", "metadata": ["name": .string(name), "labels": ["app": "consul"]]])
    } catch ClientError.unexpectedStatus(403, _) {
      throw ObjectProblem(
        "the Secret \(api.namespace)/\(name) does not exist, and this pod is not allowed to create it")
    }
  }

  /// The value of a key, which is generated if there is none.
  func value(_ key: String, orElse make: () throws -> String) async throws -> String {
    try await values { $0[key, default: ""].isEmpty ? [key: try make()] : nil }[key, default: ""].trimmed
  }
}

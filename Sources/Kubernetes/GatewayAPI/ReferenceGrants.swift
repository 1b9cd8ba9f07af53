import Model

/// Decides whether an object may refer to a Service or Secret.
struct ReferenceGrants {
  /// The ReferenceGrants, by namespace.
  private let grants: [String: [KubernetesObject]]

  init(_ grants: [KubernetesObject] = []) { self.grants = Dictionary(grouping: grants, by: \.namespace) }

  /// The `namespace/name` of the object of the kind `target` that a reference names.
  ///
  /// - Parameters:
  ///   - source: the kind of the object that has the reference.
  ///   - home: the namespace of that object.
  func key(of reference: Dynamic, to target: String, from source: String, in home: String) throws(Condition) -> String {
    let name = reference.text("name")
    let namespace = reference["namespace"]?.string ?? home
    let isGranted = (grants[namespace] ?? []).contains { grant in
      grant.spec.items("from").contains {
        $0.text("group") == GatewayPlan.group && $0.text("kind") == source && $0.text("namespace") == home
      }
        && grant.spec.items("to").contains {
          $0.text("group").isEmpty && $0.text("kind") == target && ["", name].contains($0.text("name"))
        }
    }
    guard namespace == home || isGranted else {
      throw .unresolved(
        "RefNotPermitted",
        "no ReferenceGrant in the namespace \(namespace) lets this \(source) use the \(target) \(name)")
    }
    return "\(namespace)/\(name)"
  }
}

extension Condition {
  static func unresolved(_ reason: String, _ message: String) -> Condition { .failed("ResolvedRefs", reason, message) }

  static func unsupported(_ what: String) -> Condition {
    .failed("Accepted", "UnsupportedValue", "\(what) is not supported")
  }
}

extension Dynamic {
  /// Whether this reference is to the given kind of the core group. A reference without a kind also matches.
  func refers(toCoreKind kind: String) -> Bool { text("group").isEmpty && ["", kind].contains(text("kind")) }
}

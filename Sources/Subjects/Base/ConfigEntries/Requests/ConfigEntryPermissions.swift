package import Model
package import ProconsulAuthorization
package import ProconsulKernel
import ProconsulMeshRules

// Who may read and write config entries, by their kind (Consul documentation, "Configuration entries", ACLs).

extension ConfigEntryKind {
  /// Nil for what everyone may read.
  package func readPermission(_ name: String) -> Permission? {
    switch traits.read {
    case .unrestricted: nil
    case .service: .serviceRead(name)
    case .intention: .intentionRead(name)
    case .mesh: .meshRead
    }
  }

  /// - Parameter key: the name under which the entry is stored.
  func toWrite(_ key: String, in scope: Scope) -> RequiredPermission {
    self == .serviceIntentions && isShared(key)
      ? RequiredPermission(writePermission(anyService), in: scope.allNamespaces)
      : RequiredPermission(writePermission(key))
  }

  package func writePermission(_ name: String) -> Permission {
    switch traits.write {
    case .service: .serviceWrite(name)
    case .intention: .intentionWrite(name)
    case .mesh: .meshWrite
    }
  }
}

extension ConfigEntry: Guarded {
  package func isVisible(to reader: Reader) -> Bool {
    kind.readPermission(name).map { reader.allows($0) } ?? true
  }
}

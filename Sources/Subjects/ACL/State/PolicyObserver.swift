package import Model
import ProconsulKernel
package import ProconsulStore

/// Observes each policy change within its transaction. No replicated table may depend on what the observer does.
package struct PolicyObserver: Sendable {
  package typealias Observe = @Sendable (inout StateTransaction, _ old: ACLPolicy?, _ new: ACLPolicy?) -> Void

  let observe: Observe

  package init(_ observe: @escaping Observe) { self.observe = observe }
}

extension Tables {
  /// The observer is local to this server; snapshots do not contain it.
  package var policyObserver: PolicyObserver? {
    get { self[shared: Schemas.policyObserver] }
    set { self[shared: Schemas.policyObserver] = newValue }
  }
}

extension Schemas {
  fileprivate static let policyObserver = StateKey<PolicyObserver?>(initially: nil)
}

extension StateTransaction {
  /// - Parameter field: the `Author` field of the command.
  mutating func policyChanged(from old: ACLPolicy?, to new: ACLPolicy?, by field: StringMap) {
    guard let observer = tables.policyObserver else { return }
    if let named = field.lazy.compactMap({ CommandAuthor(logged: $0.key) }).first { author = named }
    observer.observe(&self, old, new)
  }
}

extension WriteContext {
  /// The caller, for the `Author` field of a command about policies.
  func authorField(_ cause: ChangeCause) throws(ServerError) -> StringMap {
    var field = StringMap()
    let logged = try author(cause).logged
    if !logged.isEmpty { field[logged] = "" }
    return field
  }
}

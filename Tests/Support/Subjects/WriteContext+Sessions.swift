package import Model
import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore

extension WriteContext {
  /// A context without a leader's tasks.
  package init(
    state: StateSnapshot, datacenter: String, sessionTTLMinimum: GoDuration,
    renewSession: @escaping @Sendable (Row<Session>) -> Bool
  ) {
    var components = Components()
    components[SessionSettings.self] = SessionSettings(minimumTTL: sessionTTLMinimum)
    components[(any SessionRenewing).self] = Renewal(renew: renewSession)
    self.init(state: state, datacenter: datacenter, components: components)
  }
}

private struct Renewal: SessionRenewing {
  let renew: @Sendable (Row<Session>) -> Bool

  func arm(_ session: Row<Session>) -> Bool { renew(session) }
}

import Model
import ProconsulKernel
import ProconsulStore
import ProconsulSubjects

extension WriteContext {
  /// A context without a leader's tasks.
  package init(
    state: StateSnapshot, datacenter: String, sessionTTLMinimum: GoDuration,
    isLockDelayed: @escaping @Sendable (String) -> Bool, renewSession: @escaping @Sendable (Row<Session>) -> Bool
  ) {
    var components = Components()
    components[SessionSettings.self] = SessionSettings(minimumTTL: sessionTTLMinimum)
    components[(any SessionRenewing).self] = Renewal(renew: renewSession)
    self.init(state: state, datacenter: datacenter, components: components, isLockDelayed: isLockDelayed)
  }
}

private struct Renewal: SessionRenewing {
  let renew: @Sendable (Row<Session>) -> Bool

  func arm(_ session: Row<Session>) -> Bool { renew(session) }
}

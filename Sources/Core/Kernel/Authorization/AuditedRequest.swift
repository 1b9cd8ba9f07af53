import Model
import ProconsulAuthorization
import ProconsulTelemetry
import Synchronization

/// A pending audit event. It is recorded once both the outcome and the token's accessor ID are known, or on release if
/// the request never completes.
package final class AuditedRequest: Sendable {
  private let log: AuditLog
  private let state: Mutex<(event: AuditEvent, missing: Int)>

  package init(_ event: AuditEvent, token: String, _ resolver: (any AuthorizerResolver)?, to log: AuditLog) {
    self.log = log
    state = Mutex((event, resolver == nil ? 1 : 2))
    // Resolved now, because the request may delete its own token.
    resolver?.accessor(of: token) { accessor in self.complete { $0.accessor = accessor } }
  }

  deinit {
    state.withLock { [log] in if $0.missing > 0 { log.record($0.event) } }
  }

  package func chose(_ scope: Scope) { state.withLock { $0.event.namespace = scope.namespace } }

  package func received(body: [UInt8]) { state.withLock { $0.event.body = body } }

  package func ended(_ decision: AuditEvent.Decision, status: Int? = nil, answer: [UInt8]) {
    complete {
      $0.decision = decision
      $0.status = status
      $0.answer = answer
    }
  }

  private func complete(_ fill: (inout AuditEvent) -> Void) {
    state.withLock { state in
      fill(&state.event)
      state.missing -= 1
      if state.missing == 0 { log.record(state.event) }
    }
  }
}

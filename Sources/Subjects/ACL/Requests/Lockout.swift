import Logging
import Model
import ProconsulAuthorization
package import ProconsulKernel
import ProconsulStore
import ProconsulTelemetry

/// A write that can remove the last management token. Consul allows that, so the write is rejected only if the caller
/// asks for this protection.
package protocol LockoutCheckedWrite: WriteRequest {
  var keepsManagement: Bool { get set }
}

/// The name of `keepsManagement` in RPC arguments.
let keepsManagementField = "KeepsManagement"

extension LockoutCheckedWrite {
  /// These writes run one at a time, because two concurrent changes could each rely on the token that the other
  /// removes.
  package var waitsForItsTurn: Bool { keepsManagement }

  /// Tries the command on a copy of the state.
  ///
  /// - Returns: the write, which logs a warning if it removes the last management token.
  /// - Throws: `ServerError.lockout` instead, if `keepsManagement` is set.
  func checkingLockout(_ write: PreparedWrite<Reply>, _ context: WriteContext) throws(ServerError) -> PreparedWrite<
    Reply
  > {
    guard context.state.scope.isDefault, case .command(let command, let reply) = write else { return write }
    var transaction = StateTransaction(context.state, recordsChanges: false)
    _ = transaction.apply(command, index: context.state.appliedIndex + 1)
    let after = transaction.snapshot().bestManagementToken(in: context.datacenter, at: context.now)
    guard after != .lasting, after < context.state.bestManagementToken(in: context.datacenter, at: context.now) else {
      return write
    }
    if keepsManagement { throw .lockout }
    let author = try context.reader()?.accessorID ?? ""
    return .command(command) { (result) throws(ServerError) in
      let answer = try reply(result)
      LogOutput.logger("agent.server.acl").warning(
        "no lasting management token (one that never expires) is left; reset the ACL bootstrap to create a new one",
        metadata: ["method": "\(Self.method)", "accessor": "\(author)"])
      return answer
    }
  }
}

/// The best management token that a datacenter has, ordered from worst to best.
private enum BestManagementToken: Comparable {
  case none, expiring, lasting
}

extension StateSnapshot {
  /// A management token has the policy `global-management`, directly or through a role. It must be enabled, and no
  /// other policy may deny it `acl:write`.
  fileprivate func bestManagementToken(in datacenter: String, at now: Timestamp) -> BestManagementToken {
    let roles = aclRoles(policy: ACLPolicy.managementID).value
    let holders =
      [(Schemas.ACLTokenIndex.policy, ACLPolicy.managementID)] + roles.map { (Schemas.ACLTokenIndex.role, $0.id) }
    var best = BestManagementToken.none
    for (index, id) in holders {
      for row in tables.aclTokens.index(index).values(prefix: .of(id, closed: true)) {
        let token = row.value
        let kind = token.expirationTime == nil ? BestManagementToken.lasting : .expiring
        guard kind > best, !token.isDisabled, !token.isExpired(at: now) else { continue }
        let all = TokenPolicies(token, in: self, datacenter: datacenter)
        guard CompiledRules.compile(all.policies, defaults: all.defaults, fallback: .deny).allows(.aclWrite) else {
          continue
        }
        if kind == .lasting { return kind }
        best = kind
      }
    }
    return best
  }
}

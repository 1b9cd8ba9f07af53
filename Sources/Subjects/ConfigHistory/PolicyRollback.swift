package import Model
import ProconsulACL
import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulStore

/// Rolls a policy back to its content at an index.
///
/// A deleted policy is restored with its original ID. Tokens and roles keep their links to a deleted policy until they
/// are written again, so the restored policy applies to them again.
package struct PolicyRollback: DescribedWrite, NamespacedWrite, LockoutCheckedWrite {
  package static let method = "ACL.PolicyRollback"

  /// The policy's ID. If it is "", `name` selects the policy that had the name at the index, or else the policy that
  /// has it now.
  var id = ""
  var name = ""
  var index: UInt64 = 0
  var isDryRun = false
  var unchangedSince: UInt64?
  package var keepsManagement = false

  package init() {}

  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ConfigReport> {
    try context.require(isDryRun ? .aclRead : .aclWrite)
    let state = context.state
    let versions: (id: String, former: ACLPolicy?, current: ACLPolicy?)
    do throws(HistoryRefusal) { versions = try self.versions(in: state) } catch {
      return .immediate(ConfigReport(error))
    }
    let (id, former, current) = versions
    var report = ConfigReport()
    report.index = state.configIndex
    report.datacenter = context.datacenter
    if former?.contentHash == current?.contentHash { return .immediate(report) }
    report.changes = [ConfigChange(from: current, to: former, in: state.scope)]
    if current == nil || former == nil {
      let holders = [
        (state.aclTokens(.policy(id: id)).value.count, "token"), (state.aclRoles(policy: id).value.count, "role"),
      ]
      .map { "\($0) \($1)\($0 == 1 ? "" : "s")" }.joined(separator: " and ")
      report.warnings.append(
        current == nil
          ? "The policy returns, and applies again to \(holders)."
          : "The rollback deletes the policy, and removes it from \(holders).")
    }
    if former == nil, current?.isBuiltin == true {
      return .immediate(
        ConfigReport(
          HistoryRefusal(.conflict, "the policy did not exist at that index, but it is built in and cannot be deleted"))
      )
    }
    if let former, let other = state.aclPolicy(name: former.name).value?.value, other.id != former.id {
      let text = "another policy is now named \(former.name.goQuoted): rename or delete policy \(other.id) first"
      return .immediate(ConfigReport(HistoryRefusal(.conflict, text)))
    }
    guard let former else {
      return finishing(try PolicyDelete(id: id).prepare(context, because: .rollback), with: report, context)
    }
    var write = PolicySet(former)
    write.keepsManagement = keepsManagement
    return finishing(try write.restore(context), with: report, context)
  }

  private func finishing<Inner>(_ write: PreparedWrite<Inner>, with report: ConfigReport, _ context: WriteContext)
    -> PreparedWrite<ConfigReport>
  {
    guard !isDryRun, case .command(let command, let reply) = write else { return .immediate(report) }
    return .command(command) { (result) throws(ServerError) in
      _ = try reply(result)
      var report = report
      report.index = context.current().aclPolicies().index
      return report
    }
  }

  private func versions(in state: StateSnapshot) throws(HistoryRefusal)
    -> (id: String, former: ACLPolicy?, current: ACLPolicy?)
  {
    let id = id.isEmpty ? try idOfName(in: state) : id
    let current = state.aclPolicy(id: id).value?.value
    let first = try state.configChanges(of: .policy(id), after: index).first
    if first == nil, current == nil {
      throw HistoryRefusal(.conflict, "no policy had the complete id \(id.goQuoted) at index \(index)")
    }
    if let unchangedSince,
      state.mayHaveChanged(.policy(id), after: unchangedSince, lastWrite: current?.modifyIndex ?? .max)
    {
      throw HistoryRefusal(.conflict, "the policy has changed after index \(unchangedSince), so nothing was written")
    }
    return (id, first.map { $0.policyBefore?.value } ?? current, current)
  }

  private func idOfName(in state: StateSnapshot) throws(HistoryRefusal) -> String {
    var seen: Set<String> = []
    for change in try state.configChanges(of: .policies, after: index) where seen.insert(change.key).inserted {
      if let policy = change.policyBefore?.value, policy.name.isSameName(as: name) { return policy.id }
    }
    if let policy = state.aclPolicy(name: name).value?.value { return policy.id }
    throw HistoryRefusal(.conflict, "no policy had the name \(name.goQuoted) at index \(index)")
  }

  package typealias Response = ConfigReport
  package static let arguments = describe("PolicyRollbackRequest") {
    $0.field("PolicyID", \.write.id)
    $0.field("PolicyName", \.write.name)
    $0.field("To", \.write.index)
    $0.field("DryRun", \.write.isDryRun)
    $0.field("CAS", \.write.unchangedSince)
    $0.field("KeepsManagement", \.write.keepsManagement)
  }
}

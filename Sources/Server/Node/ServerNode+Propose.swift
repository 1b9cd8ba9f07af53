import NIOCore
import ProconsulKernel
import ProconsulRaft
import ProconsulStore
import ProconsulSubjects
import ProconsulTelemetry
import Synchronization

extension ServerNode {
  /// - Parameter completion: must not propose another command before it returns.
  func propose(
    _ command: Command, behind fence: WriteFence?, on loop: any EventLoop, _ completion: @escaping ProposalCompletion
  ) {
    guard let fence else { return propose(command, on: loop, completion) }
    fences.withLock { fences in
      guard let term = leadership.currentTerm else { return completion(.failure(.notLeader(leader: nil))) }
      guard let stale = fences.refusal(of: fence, in: term) else { return propose(command, on: loop, completion) }
      completion(.success(Applied(index: raft.appliedIndex, result: CommandResult.value(stale))))
    }
  }

  /// Proposes the command of a request; `completion` runs like that of `RaftNode.propose`.
  func propose(_ command: Command, on loop: (any EventLoop)? = nil, _ completion: @escaping ProposalCompletion) {
    // Followers that run Consul would give an unchanged entry a new index, and then disagree about the next check-and-set.
    if members.hasConsulServers, members.outdatedServers(for: command) == nil {
      let state = store.current.in(command.scope)
      if let result = command.body.resultWithoutChange(in: state) {
        return completion(.success(Applied(index: state.appliedIndex, result: result)))
      }
    }
    raft.propose(command, among: members, on: loop, completion: completion)
  }
}

extension RaftNode {
  /// Proposes a command. All commands pass through here. `completion` runs on a Raft thread, or immediately for a command that
  /// cannot be logged, or not yet.
  ///
  /// - Parameters:
  ///   - members: the servers that will have to apply the command, now and at every restart.
  ///   - loop: the caller's loop. The commands of one of its turns become one batch.
  func propose(
    _ command: Command, among members: MemberTable, on loop: (any EventLoop)? = nil,
    completion: @escaping ProposalCompletion
  ) {
    if let outdated = members.outdatedServers(for: command) {
      return completion(.failure(.entryTooNew(outdated.description)))
    }
    do throws(CommandError) {
      let loggable = try LoggableCommand(command, format: members.format, in: Subjects.commands)
      if loggable.usesNamespaces, let outdated = members.outdatedPeers(for: [.namespaces]) {
        return completion(.failure(.entryTooNew(outdated.description)))
      }
      ServerMetrics.apply.increment()
      propose(loggable.bytes, waking: { if let loop { loop.execute($0) } else { $0() } }, completion: completion)
    } catch {
      completion(.failure(.unusableEntry(error.description)))
    }
  }
}

// Requests from clients.

extension Replica {
  func bootstrap(
    _ configuration: RaftConfiguration, _ completion: @escaping @Sendable (Result<Void, RaftError>) -> Void
  ) {
    let error = step(.bootstrap(configuration))
    emit(.call { completion(error.map { .failure($0) } ?? .success(())) })
  }

  /// Appends the waiting proposals as one batch, once the batch before is committed or they fill a message. Each batch costs
  /// every server a sync and several thread switches, so a busy leader sends few and large ones. A single server does not
  /// wait, because its log already syncs in groups.
  func proposeIfDue() {
    if let end = batchEnd,
      inspect({ $0.commitIndex >= end || $0.proposalObstacle != nil || $0.membership.latest.quorum == 1 })
    {
      batchEnd = nil
    }
    guard !waitingProposals.isEmpty, batchEnd == nil || waitingProposals.count >= options.settings.appendEntriesMax
    else { return }
    let before = core.log.lastIndex
    propose(exchange(&waitingProposals, with: []))
    if core.log.lastIndex > before { batchEnd = core.log.lastIndex }
  }

  private func propose(_ proposals: [Proposal]) {
    if let obstacle = logObstacle { return emit(.fail(proposals.map(\.completion), obstacle)) }
    let appendedAt = options.wallClock()
    var entries: [LogEntry] = []
    entries.reserveCapacity(proposals.count)
    completionsOfProposal.reserveCapacity(proposals.count)
    for proposal in proposals {
      let bytes = proposal.data.count + proposal.extensions.count
      guard bytes <= options.limits.entryBytesMax else {
        emit(.fail([proposal.completion], .entryTooLarge(bytes: bytes, limit: options.limits.entryBytesMax)))
        continue
      }
      entries.append(
        LogEntry(
          index: 0, term: 0, kind: proposal.kind, data: proposal.data, extensions: proposal.extensions,
          appendedAt: appendedAt))
      completionsOfProposal.append(proposal.completion)
    }
    guard !entries.isEmpty else { return }
    if let error = step(.propose(entries)) {
      emit(.fail(completionsOfProposal.compactMap { $0 }, error))
      completionsOfProposal = []
    }
  }

  func verifyLeader(_ completion: @escaping @Sendable (Result<Void, RaftError>) -> Void) {
    nextVerification += 1
    verifications[nextVerification] = completion
    step(.verifyLeader(id: nextVerification))
  }

  func transferLeadership(
    to target: ServerID?, _ completion: @escaping @Sendable (Result<Void, RaftError>) -> Void
  ) {
    let before = transferCompletion
    transferCompletion = completion
    if let error = step(.transferLeadership(to: target)) {
      transferCompletion = before
      emit(.call { completion(.failure(error)) })
    }
  }

  /// Rejects an input after shutdown or failure.
  func refuse(_ input: ReplicaInput) {
    let error = failure ?? .shutDown
    switch input {
    case .propose(let proposal): emit(.fail([proposal.completion], error))
    case .change(_, _, let completion): emit(.fail([completion], error))
    case .restore(let wanted): emit(.fail([wanted.completion], error))
    case .verifyLeader(let completion), .transferLeadership(_, let completion), .bootstrap(_, let completion):
      emit(.call { completion(.failure(error)) })
    case .snapshot(let completion): emit(.call { completion(.failure(error)) })
    case .finishRepairs(let completion): completion()
    default: break
    }
  }
}

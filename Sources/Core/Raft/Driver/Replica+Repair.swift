import Logging

// Making up for what a server has lost: the driver's side of `Core/Repair`.

extension Replica {
  /// Bytes of entries in one response.
  private static let fetchBytesMax = 1 << 20

  /// Logs what the inspection of the files has found.
  func reportStart() {
    for damage in storage.damage { found(damage) }
    if let torn = storage.torn {
      options.logger.warning(
        "the last write to the log is incomplete, as after a power failure; unless another server has it, it is dropped",
        metadata: ["first_index": "\(torn.lowerBound)", "last_index": "\(torn.upperBound)"])
    }
    if formerCommitIndex > submittedIndex, !core.isOnlyVoter {
      options.logger.warning("this server may have had a later state, so it resolves no token until it has a leader")
    }
    guard let loss = core.hardState.loss, !core.isOnlyVoter, !storage.damage.isEmpty, !core.hasMadeUpForLoss else {
      return
    }
    options.logger.warning(
      "this server has lost entries or votes, and fetches them from the others; until then its vote is limited",
      metadata: ["last_index": "\(core.log.lastIndex)", "former_index": "\(loss.certain.index)"])
  }

  func endLossIfDue() {
    if inspect({ $0.lostEntries }) != reportedLostEntries { reportLostEntries() }
    guard failure == nil, inspect({ $0.hasMadeUpForLoss }), step(.endLoss) == nil else { return }
    step(.salvaged([]))
    if let obsolete = exchange(&salvage, with: nil) {
      emit(job: {
        var obsolete = obsolete
        try? obsolete.remove()
      })
    }
    guard core.isVoter else { return }
    options.logger.info("this server has caught up, and votes", metadata: ["last_index": "\(core.log.lastIndex)"])
  }

  private func reportLostEntries() {
    reportedLostEntries = core.lostEntries
    guard let lost = reportedLostEntries else { return }
    options.logger.error("no leader can be elected: \(StorageError.lost(entries: lost, cause: nil))")
  }

  /// The response to a request for entries.
  func supply(_ run: EntryRun) -> RaftResponse {
    do throws(StorageError) {
      let first = LogPosition(index: run.first, term: run.term)
      if let own = core.log.entryRuns.first(where: { $0.contains(first) }) {
        return .fetch(try load(first: run.first, last: min(run.last, own.last), bytesMax: Self.fetchBytesMax))
      }
      return .fetch(try salvage?.entries(of: run, bytesMax: Self.fetchBytesMax) ?? [])
    } catch {
      if let salvage { post(.salvaged(salvage.runs)) }
      mendSoon()
      return .error(error.description)
    }
  }
}

extension ClosedRange<LogIndex> {
  package var entriesText: String {
    if upperBound == .max { return "the log entries from \(lowerBound) on" }
    return lowerBound == upperBound ? "log entry \(lowerBound)" : "the log entries \(lowerBound) to \(upperBound)"
  }
}

import Model
import ProconsulKernel
import ProconsulStore

/// Commits the commands of the CA, until the state is restored from a snapshot. The rest of a change would overwrite the
/// configuration or the key of the restored authority.
struct CALog: Sendable {
  private let store: StateStore
  private let propose: CAManager.Propose
  /// Of the state when this value was created.
  let generation: UInt64

  static let conflict = ServerError.rejected("the CA was changed concurrently: try again")

  init(store: StateStore, propose: @escaping CAManager.Propose) {
    self.store = store
    self.propose = propose
    generation = store.current.generation
  }

  var state: StateSnapshot { store.current }

  /// - Throws: `conflict` if a check-and-set does not match.
  func commit(_ operation: CARequest.Operation, _ fill: (inout CARequest) -> Void) async throws(ServerError) {
    var request = CARequest(operation)
    fill(&request)
    guard try await commit(Command(request)) != .bool(false) else { throw Self.conflict }
  }

  func nextSerial() async throws(ServerError) -> UInt64 {
    guard case .number(let serial) = try await commit(Command(CARequest(.incrementSerial))) else {
      throw .rejected("no serial number could be allocated: try again")
    }
    return serial
  }

  func commit(_ command: Command) async throws(ServerError) -> CommandResult {
    guard generation == state.generation else {
      throw .rejected("the state was restored from a snapshot in the meantime")
    }
    let result = await withCheckedContinuation { continuation in
      propose(command) { continuation.resume(returning: $0) }
    }
    if case .failed(let error) = try result.get() { throw error }
    return try result.get()
  }
}

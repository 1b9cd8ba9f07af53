/// Lets tasks do their work one at a time, in the order of their arrival. Waiting blocks no thread.
actor Turns {
  private var isTaken = false
  private var waiting: [CheckedContinuation<Void, Never>] = []

  func take(_ work: @Sendable () async throws -> Void) async rethrows {
    if isTaken { await withCheckedContinuation { waiting.append($0) } }
    isTaken = true
    defer {
      if waiting.isEmpty { isTaken = false } else { waiting.removeFirst().resume() }
    }
    try await work()
  }
}

/// Runs tasks one after another, in the order of submission.
actor TaskQueue {
  private var last: Task<Void, any Error>?

  func run(_ work: @escaping @Sendable () async throws -> Void) async throws {
    let previous = last
    let task = Task {
      _ = await previous?.result
      try await work()
    }
    last = task
    try await task.value
  }
}

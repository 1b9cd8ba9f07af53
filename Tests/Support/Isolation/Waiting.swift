import Glibc

// The only ways in which a test waits for real time. Deadlines find what hangs, not what is slow: the machine may be very busy.

private struct NotReached: Error, CustomStringConvertible {
  let what: String
  let place: String

  var description: String { "waited in vain at \(place) until \(what)" }
}

/// Returns the first result of `attempt` that is not nil.
///
/// - Parameter limit: by default long enough for several push/pulls of gossip, which repair a broadcast that missed a member.
package func eventualValue<Value>(
  _ what: String = "there is a value", within limit: Duration = .seconds(90), file: String = #fileID, line: Int = #line,
  _ attempt: () async throws -> Value?
) async throws -> Value {
  let deadline = ContinuousClock.now + limit
  var pause = Duration.milliseconds(1)
  while true {
    let isLast = ContinuousClock.now >= deadline
    if let value = try await attempt() { return value }
    if isLast { throw NotReached(what: what, place: "\(file):\(line)") }
    try await Task.sleep(for: pause)
    pause = min(pause * 2, .milliseconds(20))
  }
}

/// Waits until `condition` holds.
package func eventually(
  _ what: String = "the condition holds", file: String = #fileID, line: Int = #line,
  _ condition: () async throws -> Bool
) async throws {
  _ = try await eventualValue(what, file: file, line: line) { try await condition() ? true : nil }
}

/// Like `eventualValue`, for a test that has a thread of its own. Only the time limit of the module ends the wait.
package func blockForValue<Value>(_ attempt: () throws -> Value?) rethrows -> Value {
  while true {
    if let value = try attempt() { return value }
    usleep(1000)
  }
}

/// Like `eventually`, for a test that has a thread of its own.
package func blockUntil(_ condition: () throws -> Bool) rethrows {
  _ = try blockForValue { try condition() ? true : nil }
}

/// For time that is part of the scenario. If the test needs something to have happened by then, it has to use `eventually`.
///
/// - Parameter why: for the reader of the call.
package func letPass(_ duration: Duration, _ why: StaticString) async throws { try await Task.sleep(for: duration) }

/// Like the other `letPass`, for a test that has a thread of its own.
package func letPass(_ duration: Duration, _ why: StaticString) { usleep(UInt32(duration / .microseconds(1))) }

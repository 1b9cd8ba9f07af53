import ConsulClient
import Model
import ProconsulProcesses

/// `consul lock`: runs a program while holding a lock or semaphore.
enum LockCommand {
  private static let childExitCode = Flag.bool(
    "child-exit-code", "Exit with code 2 if the program fails. By default, only lock failures are reported.")
  private static let monitorRetry = Flag.int(
    "monitor-retry", default: 3,
    "Number of consecutive server errors to tolerate, one second apart, before the lock is considered lost. More retries "
      + "bridge short outages, but delay the detection of a lost lock. 0 disables retries.")
  private static let limit = Flag.int("n", default: 1, "Maximum number of concurrent holders.")
  private static let name = Flag.string("name", "Name of the lock's session.")
  private static let passInput = Flag.bool("pass-stdin", "Pass standard input to the program.")
  private static let shell = Flag.bool(
    "shell", default: true, "Run the program in a shell: SHELL from the environment, or /bin/sh.")
  private static let timeout = Flag.duration(
    "timeout", "Maximum time to wait for the lock, such as 500ms or 3h; 0 for no limit.")
  private static let attempt = Flag.duration("try", "Deprecated: use -timeout.")
  private static let verbose = Flag.bool("verbose", "Show each step.")

  static var command: Command {
    Command(
      usage: "Usage: consul lock [options] prefix child...",
      about: """
        Acquires a lock on a prefix in the KV store, runs a program while holding the lock, and then releases it. Other
        callers that use the same prefix have to wait.

            $ consul lock service/backup/lock ./backup.sh

        With -n greater than 1, up to n programs can run concurrently. All callers must pass the same number.

        The program's environment contains CONSUL_LOCK_HELD=true. If the lock is lost or this command is interrupted,
        the program and all processes that it started receive SIGTERM, and SIGKILL five seconds later.

        The token needs key:write for the prefix and session:write for the agent's node. In the default namespace it
        also needs agent:read.
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [
        childExitCode.any, monitorRetry.any, limit.any, name.any, passInput.any, shell.any, timeout.any, attempt.any,
        verbose.any,
      ],
      startsProgram: true,
      run: run)
  }

  private static func run(_ invocation: Invocation) async throws -> Int32 {
    guard invocation.arguments.count >= 2 else {
      throw CommandFailure("Expected a key prefix and the program to run under the lock")
    }
    guard invocation[limit] > 0 else { throw CommandFailure("-n must be 1 or more") }
    let maximumWait = invocation.values.has(attempt) ? invocation[attempt] : invocation[timeout]
    guard maximumWait.nanoseconds >= 0 else { throw CommandFailure("-timeout must not be negative") }
    guard invocation[monitorRetry] >= 0 else { throw CommandFailure("-monitor-retry must not be negative") }

    let prefix = invocation.arguments[0].split(separator: "/").joined(separator: "/")
    let words = Array(invocation.arguments.dropFirst())
    let client = try invocation.quietClient()
    // Check that the agent is reachable first. A denial is fine outside the default namespace, where no policy can
    // grant agent:read.
    try await explaining("Error querying Consul agent") {
      do { _ = try await client.agent.describe() } catch {
        guard case ClientError.unexpectedStatus(403, _) = error,
          (try? await invocation.resolvedScope())?.isDefault == false
        else { throw error }
      }
    }

    var settings = ExclusionSettings()
    settings.sessionName =
      invocation[name].isEmpty ? "Consul lock for '\(words.joined(separator: " "))' at '\(prefix)'" : invocation[name]
    settings.patience = maximumWait.nanoseconds > 0 ? maximumWait.duration : nil
    settings.monitorRetries = invocation[monitorRetry]
    settings.monitorRetryPause = .seconds(1)
    let exclusion: any Exclusion =
      invocation[limit] == 1
      ? DistributedLock(client: client, key: prefix + "/.lock", settings: settings)
      : DistributedSemaphore(client: client, prefix: prefix, limit: invocation[limit], settings: settings)
    var child = ChildProcess(
      words: words, shell: invocation[shell] ? invocation.environment.shell : nil,
      environment: ["CONSUL_LOCK_HELD": "true"])
    // No descendant of the program may still be running when the next holder acquires the lock.
    child.program.endsDaemons = true
    return try await Interrupts.cancelling { [child] in
      try await LockedRun(
        exclusion: exclusion, child: child, input: invocation[passInput] ? .inherited : .none,
        console: invocation.console, isVerbose: invocation[verbose], reportsFailure: invocation[childExitCode]
      ).perform()
    }
  }
}

/// One run of a program under a lock.
private struct LockedRun {
  let exclusion: any Exclusion
  let child: ChildProcess
  let input: ChildProcess.Input
  let console: Console
  let isVerbose: Bool
  let reportsFailure: Bool

  /// Exit code for a program that failed.
  private static let childFailed: Int32 = 2

  private enum Event {
    case finished(ChildProcess.Outcome)
    case lost
    case interrupted
  }

  func perform() async throws -> Int32 {
    tell("Setting up lock at path: \(exclusion.key)")
    tell("Attempting lock acquisition")
    guard try await acquire() else {
      throw CommandFailure("The lock was not acquired: -timeout expired, or the command was interrupted")
    }
    tell("Starting handler")
    let (outcome, wasLost) = await runChild()
    if let errorMessage = outcome.errorMessage { console.err("Error running handler: \(errorMessage)") }
    tell(wasLost ? "Child terminated" : "Child terminated, releasing lock")
    // The lock must be released even if this command was interrupted, hence a separate task.
    try await Task { try await releaseLock(wasLost: wasLost) }.value
    if wasLost { return 1 }
    return reportsFailure && outcome != .exited(0) ? Self.childFailed : 0
  }

  private func acquire() async throws -> Bool {
    do {
      return try await exclusion.acquire()
    } catch is CancellationError {
      return false
    } catch {
      throw CommandFailure("Lock acquisition failed", because: error)
    }
  }

  /// Runs the program; terminates it if the lock is lost or this task is cancelled.
  private func runChild() async -> (outcome: ChildProcess.Outcome, wasLost: Bool) {
    await withTaskGroup(of: Event.self) { group in
      group.addTask { .finished(await child.run(input: input)) }
      group.addTask {
        await exclusion.waitUntilLost()
        return Task.isCancelled ? .interrupted : .lost
      }
      var wasLost = false
      while let event = await group.next() {
        switch event {
        case .finished(let outcome):
          group.cancelAll()
          return (outcome, wasLost)
        case .lost:
          wasLost = true
          console.err("Lock lost, killing child")
          group.cancelAll()
        case .interrupted:
          console.err("Shutdown triggered, killing child")
        }
      }
      return (.exited(0), wasLost)
    }
  }

  private func releaseLock(wasLost: Bool) async throws {
    do {
      try await exclusion.release()
    } catch {
      // A lost lock has only its session to release.
      guard wasLost else { throw CommandFailure("Lock release failed", because: error) }
    }
    do {
      tell(try await exclusion.cleanUp() ? "Cleanup succeeded" : "Cleanup aborted, lock in use")
    } catch {
      throw CommandFailure("Cleanup failed", because: error)
    }
  }

  private func tell(_ step: String) {
    if isVerbose { console.out(step) }
  }
}

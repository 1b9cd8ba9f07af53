import Basics
import ProconsulProcesses
import ProconsulSystem
import Subprocess
import Synchronization

/// How a program ended.
enum ScriptOutcome: Sendable {
  case exited(code: Int, output: TailBuffer)
  case notStarted(reason: String)
}

/// One execution of a program, which can be killed together with its children.
final class ScriptRun: Sendable {
  private struct State {
    var isKilled = false
    var task: Task<Void, Never>?
  }
  private let state = Mutex(State())

  /// Starts the program with the agent's environment and working directory, no input, and stdout and stderr combined.
  ///
  /// - Parameter done: called once, on any thread, when the program has ended, even after `kill`.
  func start(_ arguments: [String], outputLimit: Int, _ done: @escaping @Sendable (ScriptOutcome) -> Void) {
    let program: String
    do {
      program = try Self.locate(arguments.first ?? "")
    } catch {
      return done(.notStarted(reason: error.reason))
    }
    let task = Task {
      let outcome = await self.execute(program, arguments, outputLimit)
      self.state.withLock { $0.task = nil }
      done(outcome)
    }
    state.withLock { if $0.isKilled { task.cancel() } else { $0.task = task } }
  }

  func kill() {
    state.withLock { state in
      state.isKilled = true
      return state.task.take()
    }?.cancel()
  }

  private func execute(_ program: String, _ arguments: [String], _ outputLimit: Int) async -> ScriptOutcome {
    var child = ChildProgram(arguments)
    child.path = program
    child.grace = .zero
    do {
      let result = try await child.run { configuration, began in
        let result = try await Subprocess.run(
          configuration, input: .nullDevice(), output: .sequence, error: .combinedWithOutput
        ) { execution in
          began(execution.processIdentifier)
          var output = TailBuffer(limit: outputLimit)
          for try await chunk in execution.standardOutput {
            chunk.withUnsafeBytes { output.append($0) }
          }
          return output
        }
        return (status: result.terminationStatus, output: result.closureResult)
      }
      switch result.status {
      case .exited(let code): return .exited(code: Int(code), output: result.output)
      case .signaled: return .exited(code: -1, output: result.output)
      }
    } catch let error as SubprocessError {
      guard error.code == .spawnFailed, let cause = error.systemMessage else {
        return .notStarted(reason: "\(program): \(error)")
      }
      return .notStarted(reason: "fork/exec \(program): \(cause)")
    } catch {
      return .notStarted(reason: "\(program): \(error)")
    }
  }

  struct NotFound: Error {
    var reason: String
  }

  /// Resolves a program: a name with a slash as it is, any other in the directories of `PATH`.
  static func locate(_ name: String) throws(NotFound) -> String {
    if name.contains("/") {
      do { try FileSystem.require(.execute, to: name) } catch {
        throw NotFound(reason: "fork/exec \(name): \(error.reason)")
      }
      guard FileSystem.kind(of: name) == .regular else {
        throw NotFound(reason: "fork/exec \(name): permission denied")
      }
      return name
    }
    let folders = CurrentProcess.variable("PATH") ?? "/usr/local/bin:/usr/bin:/bin"
    for folder in folders.split(separator: ":") where !name.isEmpty && folder.hasPrefix("/") {
      let path = "\(folder)/\(name)"
      if FileSystem.isExecutable(path), FileSystem.kind(of: path) == .regular { return path }
    }
    throw NotFound(reason: "exec: \"\(name)\": executable file not found in $PATH")
  }
}

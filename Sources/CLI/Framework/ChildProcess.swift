import ProconsulProcesses
import ProconsulSystem
import Subprocess

/// A program started for the user, with the terminal for its output and the environment that the user's shell would provide.
struct ChildProcess: Sendable {
  enum Input: Sendable {
    case none
    /// The standard input of this process.
    case inherited
    case bytes([UInt8])
  }

  /// How it ended.
  enum Outcome: Sendable, Equatable {
    case exited(Int32)
    case signaled(Int32)
    /// It could not be started.
    case failed(String)

    /// The error message, unless it succeeded.
    var errorMessage: String? {
      switch self {
      case .exited(0): nil
      case .exited(let code): "exit status \(code)"
      case .signaled(let number): "signal: \(Self.signalNames[number] ?? String(number))"
      case .failed(let reason): reason
      }
    }

    private static let signalNames: [Int32: String] = [
      1: "hangup", 2: "interrupt", 3: "quit", 6: "aborted", 9: "killed", 11: "segmentation fault", 13: "broken pipe",
      15: "terminated",
    ]
  }

  private let executable: String
  var program: ChildProgram

  /// - Parameters:
  ///   - words: the program with its arguments, or the words of a shell command.
  ///   - shell: runs the words, joined by spaces, as a command; nil to start the program directly.
  ///   - environment: variables to add to this process's environment.
  init(words: [String], shell: String?, environment: [String: String] = [:]) {
    executable = shell ?? words.first ?? ""
    program = ChildProgram(shell.map { [$0, "-c", words.joined(separator: " ")] } ?? words)
    program.variables = environment
    // The user chooses both the program and the environment, and the program may be an agent.
    program.inheritsEnrollmentVariables = true
  }

  /// Runs the program until it exits. If the task is cancelled, the program and its descendants are terminated, and killed after
  /// a grace period.
  func run(input: Input) async -> Outcome {
    do {
      let status = try await program.run { configuration, began in
        switch input {
        case .none: try await Self.start(configuration, input: .nullDevice(), began)
        case .inherited: try await Self.start(configuration, input: .currentStandardInput, began)
        case .bytes(let bytes): try await Self.start(configuration, writing: bytes, began)
        }
      }
      return switch status {
      case .exited(let code): .exited(code)
      case .signaled(let number): .signaled(number)
      }
    } catch {
      return .failed(reason(error))
    }
  }

  private static func start(
    _ configuration: Configuration, input: some InputProtocol, _ began: ChildProgram.Began
  ) async throws -> TerminationStatus {
    try await Subprocess.run(configuration, input: input, output: .currentStandardOutput, error: .currentStandardError)
    {
      began($0.processIdentifier)
    }.terminationStatus
  }

  /// Writes the input itself, because the program may not read all of it, and Subprocess's input types treat that as
  /// an error.
  private static func start(
    _ configuration: Configuration, writing bytes: [UInt8], _ began: ChildProgram.Began
  ) async throws -> TerminationStatus {
    try await Subprocess.run(
      configuration, input: .inputWriter, output: .currentStandardOutput, error: .currentStandardError
    ) { execution in
      began(execution.processIdentifier)
      await ChildProgram.write(bytes, to: execution.standardInputWriter)
    }.terminationStatus
  }

  private func reason(_ error: any Error) -> String {
    if let error = error as? SubprocessError, error.code == .executableNotFound {
      return executable.contains("/")
        ? "fork/exec \(executable): \(FileSystem.exists(executable) ? "permission denied" : "no such file or directory")"
        : "exec: \"\(executable)\": executable file not found in $PATH"
    }
    return "\(error)"
  }
}

extension Environment {
  /// The user's shell.
  var shell: String {
    self["SHELL"].flatMap { $0.isEmpty ? nil : $0 } ?? "/bin/sh"
  }
}

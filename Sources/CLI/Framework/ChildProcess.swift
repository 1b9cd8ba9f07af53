import Glibc
import Model
import Subprocess
import SystemPackage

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

  let executable: String
  let arguments: [String]
  /// Added to the environment of this process.
  var environment: [String: String]

  /// The grace period between `SIGTERM` and `SIGKILL`.
  private static let grace = Duration.seconds(5)

  /// - Parameters:
  ///   - words: the program with its arguments, or the words of a shell command.
  ///   - shell: runs the words, joined by spaces, as a command; nil to start the program directly.
  init(words: [String], shell: String?, environment: [String: String] = [:]) {
    self.environment = environment
    if let shell {
      executable = shell
      arguments = ["-c", words.joined(separator: " ")]
    } else {
      executable = words.first ?? ""
      arguments = Array(words.dropFirst())
    }
  }

  /// Runs the program until it exits. If the task is cancelled, the program is terminated, and killed after a grace period.
  func run(input: Input) async -> Outcome {
    var platform = PlatformOptions()
    platform.teardownSequence = [.send(signal: .terminate, allowedDurationToNextStep: Self.grace)]
    let configuration = Configuration(
      executable: executable.contains("/") ? .path(FilePath(executable)) : .name(executable),
      // The library copies them as C strings.
      arguments: Arguments(arguments.map { $0.wireBytes + [0] }),
      environment: .inherit.updating(
        Dictionary(uniqueKeysWithValues: environment.map { (Subprocess.Environment.Key(stringLiteral: $0), $1) })),
      platformOptions: platform)
    do {
      let status =
        switch input {
        case .none: try await Self.start(configuration, input: .none)
        case .inherited: try await Self.start(configuration, input: .currentStandardInput)
        case .bytes(let bytes): try await Self.start(configuration, writing: bytes)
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
    _ configuration: Configuration, input: some InputProtocol
  ) async throws -> TerminationStatus {
    try await Subprocess.run(
      configuration, input: input, output: .currentStandardOutput, error: .currentStandardError
    ).terminationStatus
  }

  /// The program may not read all of its input, which is not an error. The library's own input types would kill this process in
  /// that case, so the input is written here.
  private static func start(_ configuration: Configuration, writing bytes: [UInt8]) async throws -> TerminationStatus {
    // The network layer ignores the signal too, but only once it has opened a socket.
    signal(SIGPIPE, SIG_IGN)
    return try await Subprocess.run(
      configuration, input: .inputWriter, output: .currentStandardOutput, error: .currentStandardError
    ) { execution in
      _ = try? await execution.standardInputWriter.write(bytes)
      try? await execution.standardInputWriter.finish()
    }.terminationStatus
  }

  private func reason(_ error: any Error) -> String {
    if let error = error as? SubprocessError, error.code == .executableNotFound {
      return executable.contains("/")
        ? "fork/exec \(executable): no such file or directory"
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

import Basics
import Glibc
import ProconsulCloudJoin
import ProconsulFileDescriptors
import Subprocess
import Synchronization
import SystemPackage

/// One run of a program for `exec=` or for a kubeconfig. It gets a process group of its own, so that cancelling the task kills its
/// children, too.
final class DiscoveryProgram: Sendable {
  /// In bytes.
  private static let outputLimit = 1 << 20
  private static let errorLimit = 64 << 10

  private let group = Mutex<pid_t?>(nil)

  func run(_ command: [String], variables: [String: String]) async throws -> ProgramResult {
    let words = DescriptorBudget.shared.command(launching: command)
    guard let program = words.first else { throw DiscoveryError("there is no program to run") }
    var options = PlatformOptions()
    options.processGroupID = 0
    let added = variables.map { (Subprocess.Environment.Key(stringLiteral: $0), Optional($1)) }
    let configuration = Configuration(
      executable: program.contains("/") ? .path(FilePath(program)) : .name(program),
      arguments: Arguments(Array(words.dropFirst())),
      environment: .inherit.updating(Dictionary(added) { $1 }), platformOptions: options)
    do {
      return try await withTaskCancellationHandler {
        try await run(configuration)
      } onCancel: {
        kill()
      }
    } catch let error as SubprocessError {
      let reason = error.underlyingError.map { errnoText($0.rawValue) } ?? "\(error)"
      throw DiscoveryError("cannot run \(command.first ?? ""): \(reason)")
    }
  }

  private func run(_ configuration: Configuration) async throws -> ProgramResult {
    defer { group.withLock { $0 = nil } }
    let result = try await Subprocess.run(configuration, input: .none, output: .sequence, error: .sequence) {
      execution in
      group.withLock { $0 = execution.processIdentifier.value }
      if Task.isCancelled { kill() }
      async let errors = Self.beginning(of: execution.standardError)
      var output: [UInt8] = []
      for try await chunk in execution.standardOutput {
        chunk.withUnsafeBytes { output += $0 }
        guard output.count <= Self.outputLimit else {
          kill()
          throw DiscoveryError("the program printed more than \(Self.outputLimit) bytes")
        }
      }
      return (output: output, errors: try await errors)
    }
    let failure: String? =
      switch result.terminationStatus {
      case .exited(0): nil
      case .exited(let code): "exit status \(code)"
      case .signaled(let number): "signal \(number)"
      }
    return ProgramResult(failure: failure, output: result.closureResult.output, errors: result.closureResult.errors)
  }

  /// Reads to the end, so that the program never waits for room in the pipe.
  private static func beginning(of stream: SubprocessOutputSequence) async throws -> [UInt8] {
    var kept: [UInt8] = []
    for try await chunk in stream {
      chunk.withUnsafeBytes { kept += $0.prefix(errorLimit - kept.count) }
    }
    return kept
  }

  private func kill() {
    group.withLock { if let group = $0 { _ = Glibc.kill(-group, SIGKILL) } }
  }
}

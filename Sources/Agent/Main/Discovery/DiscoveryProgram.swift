import Basics
import ProconsulCloudJoin
import ProconsulProcesses
import ProconsulSystem
import Subprocess

/// Runs a program for `exec=` or for a kubeconfig. Cancelling the task kills it and its children.
enum DiscoveryProgram {
  /// In bytes.
  private static let outputMax = 1 << 20
  private static let errorMax = 64 << 10

  static func run(_ command: [String], variables: [String: String]) async throws -> ProgramResult {
    guard let name = command.first else { throw DiscoveryError("there is no program to run") }
    var program = ChildProgram(command)
    program.variables = variables
    program.grace = .zero
    do {
      return try await program.run { try await run($0, began: $1) }
    } catch let error as SubprocessError {
      let reason = error.systemMessage ?? "\(error)"
      throw DiscoveryError("cannot run \(name): \(reason)")
    } catch let error as SystemError {
      throw DiscoveryError("cannot run \(name): \(error)")
    }
  }

  private static func run(_ configuration: Configuration, began: ChildProgram.Began) async throws -> ProgramResult {
    let result = try await Subprocess.run(
      configuration, input: .nullDevice(), output: .sequence, error: .sequence
    ) { execution in
      began(execution.processIdentifier)
      async let errors = beginning(of: execution.standardError)
      var output: [UInt8] = []
      for try await chunk in execution.standardOutput {
        chunk.withUnsafeBytes { output += $0 }
        guard output.count <= outputMax else {
          try? execution.send(signal: .kill, toProcessGroup: true)
          throw DiscoveryError("the program printed more than \(outputMax) bytes")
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
      chunk.withUnsafeBytes { kept += $0.prefix(errorMax - kept.count) }
    }
    return kept
  }
}

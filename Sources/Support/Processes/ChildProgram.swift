// Processes: runs user commands, such as checks, handlers and the command under a lock, and terminates them with all
// their descendants.

import ProconsulCodec
import ProconsulFileDescriptors
import ProconsulSystem
package import Subprocess

/// A program with the environment and the working directory of this process.
package struct ChildProgram: Sendable {
  /// The variables that give an agent the secrets with which it enrolls. A script that prints its environment would
  /// publish them in the output of a check.
  private static let enrollmentVariables = ["CONSUL_JOIN_TOKEN", "CONSUL_JOIN_TOKEN_FILE"]

  /// Receives the process ID as soon as the process exists.
  package typealias Began = @Sendable (ProcessIdentifier) -> Void

  private let words: [String]
  /// The path of the executable; nil to look up the first word.
  package var path: String?
  /// Variables to add to the environment.
  package var variables: [String: String] = [:]
  /// Whether the program gets the secrets with which an agent enrolls.
  package var inheritsEnrollmentVariables = false
  /// The time between `SIGTERM` and `SIGKILL`. If it is zero, only `SIGKILL` is sent, and the program runs in its own
  /// process group, so it must not need the terminal.
  package var grace = Duration.seconds(5)
  /// Whether processes that have detached themselves as daemons are ended, too.
  package var endsDaemons = false

  package init(_ words: [String]) { self.words = words }

  /// Runs the program until it exits, and passes on its standard output and standard error.
  ///
  /// - Parameter input: the standard input, which the program need not read.
  package func run(
    input: [UInt8], output: @escaping @Sendable (UnsafeRawBufferPointer) -> Void
  ) async throws -> TerminationStatus {
    try await run { configuration, began in
      try await Subprocess.run(configuration, input: .inputWriter, output: .sequence, error: .combinedWithOutput) {
        execution in
        began(execution.processIdentifier)
        // Write and read concurrently, since the program may fill one pipe before it drains the other.
        async let written: Void = Self.write(input, to: execution.standardInputWriter)
        for try await chunk in execution.standardOutput { chunk.withUnsafeBytes(output) }
        await written
      }.terminationStatus
    }
  }

  package static func write(_ bytes: [UInt8], to writer: StandardInputWriter) async {
    // The network layer ignores the signal too, but only once it has opened a socket.
    Signal.brokenPipe.ignore()
    if !bytes.isEmpty { _ = try? await writer.write(bytes) }
    try? await writer.finish()
  }

  /// If the task is cancelled, this returns once the program and its descendants have ended.
  ///
  /// - Parameter start: runs the program with streams of the caller's choice.
  package func run<Value: Sendable>(
    _ start: @escaping @Sendable (Configuration, _ began: @escaping Began) async throws -> Value
  ) async throws -> Value {
    try Task.checkCancellation()
    let family = ProcessFamily(hasOwnGroup: grace == .zero, includesDaemons: endsDaemons)
    let configuration = configuration(marker: family.marker)
    let (events, event) = AsyncStream.makeStream(of: Void.self)
    let (births, birth) = AsyncStream.makeStream(of: Void.self)
    // Use a separate task. On cancellation the library would kill only the program, and its children could then no
    // longer be identified.
    let running = Task {
      defer {
        birth.finish()
        event.finish()
      }
      try ChildStreams.requireDescriptors()
      return try await start(configuration) { process in
        family.began(process.value)
        birth.finish()
      }
    }
    await withTaskCancellationHandler {
      for await _ in events {}
    } onCancel: {
      // Kill immediately, since this process may be about to exit.
      family.killOwnGroup()
    }
    if Task.isCancelled {
      await Task { [grace] in
        for await _ in births {}
        await family.end(grace: grace)
      }.value
      // A daemon may still hold the output open.
      running.cancel()
    }
    return try await running.value
  }

  private func configuration(marker: String) -> Configuration {
    let launched = DescriptorBudget.shared.command(launching: words)
    let program = (launched == words ? path : nil) ?? launched.first ?? ""
    var options = PlatformOptions()
    if grace == .zero { options.processGroupID = 0 }
    let added = variables.merging([marker: "1"]) { $1 }.map { (Environment.Key(stringLiteral: $0), Optional($1)) }
    let withheld = inheritsEnrollmentVariables ? [] : Self.enrollmentVariables
    let removed = withheld.map { (Environment.Key(stringLiteral: $0), String?.none) }
    // The library copies them as C strings.
    let bytes = launched.map { $0.wireBytes + [0] }
    return Configuration(
      executable: .command(program),
      arguments: path == nil
        ? Arguments(Array(bytes.dropFirst()))
        : Arguments(executablePathOverride: bytes.first, remainingValues: Array(bytes.dropFirst())),
      environment: .inherit.updating(Dictionary(removed + added) { $1 }), platformOptions: options)
  }
}

// Processes: runs the programs of users, such as checks, handlers and the command under a lock, and ends them with all that they
// have started.

import ProconsulCodec
import ProconsulFileDescriptors
import ProconsulSystem
package import Subprocess

/// A program with the environment and the working directory of this process.
package struct ChildProgram: Sendable {
  /// Is told the process as soon as it exists.
  package typealias Began = @Sendable (ProcessIdentifier) -> Void

  private let words: [String]
  /// The program's file, if the first word is not to be looked up.
  package var path: String?
  /// Added to the environment.
  package var variables: [String: String] = [:]
  /// Between `SIGTERM` and `SIGKILL`. With zero there is only the second, and the program gets a process group of its own, so it
  /// must not need the terminal.
  package var grace = Duration.seconds(5)
  /// Whether processes that have detached themselves as daemons are ended, too.
  package var endsDaemons = false

  package init(_ words: [String]) { self.words = words }

  /// Runs it until it exits, and passes on what it writes to either stream.
  ///
  /// - Parameter input: the program need not read it.
  package func run(
    input: [UInt8], output: @escaping @Sendable (UnsafeRawBufferPointer) -> Void
  ) async throws -> TerminationStatus {
    try await run { configuration, began in
      try await Subprocess.run(configuration, input: .inputWriter, output: .sequence, error: .combinedWithOutput) {
        execution in
        began(execution.processIdentifier)
        // At the same time, since the program may fill one pipe before it empties the other.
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
    // A task of its own, because the library would end the program alone, and so hide who its children are.
    let running = Task {
      defer {
        birth.finish()
        event.finish()
      }
      return try await start(configuration) { process in
        family.began(process.value)
        birth.finish()
      }
    }
    await withTaskCancellationHandler {
      for await _ in events {}
    } onCancel: {
      // At once, since this process may be about to exit.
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
    // The library copies them as C strings.
    let bytes = launched.map { $0.wireBytes + [0] }
    return Configuration(
      executable: .command(program),
      arguments: path == nil
        ? Arguments(Array(bytes.dropFirst()))
        : Arguments(executablePathOverride: bytes.first, remainingValues: Array(bytes.dropFirst())),
      environment: .inherit.updating(Dictionary(added) { $1 }), platformOptions: options)
  }
}

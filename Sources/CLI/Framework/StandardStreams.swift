import ProconsulSystem
import Synchronization
import SystemPackage

/// Writes to the standard streams of the process.
enum StandardStreams {
  private static let outputFailure = Atomic(false)

  /// Whether a write to standard output has failed, for example on a full disk. The command has then failed, whatever
  /// it returns.
  static var hasLostOutput: Bool { outputFailure.load(ordering: .relaxed) }

  static func write(_ bytes: [UInt8], to stream: Console.Stream) {
    // Output that resumed after a gap could pass for complete.
    if stream == .out, hasLostOutput { return }
    let file: OpenFile = stream == .out ? .standardOutput : .standardError
    var written = 0
    while written < bytes.count {
      do {
        try file.write(bytes, written: &written)
      } catch {
        if error.code == .brokenPipe { return Interrupts.outputClosed() }
        // There is nowhere to report a failure of standard error.
        guard error.code == .resourceTemporarilyUnavailable else { return stream == .out ? loseOutput(error) : () }
        file.waitUntilWritable()
      }
    }
  }

  private static func loseOutput(_ error: SystemError) {
    if outputFailure.exchange(true, ordering: .relaxed) { return }
    write(Array("Cannot write standard output, so it is incomplete: \(error.message)\n".utf8), to: .err)
    Interrupts.outputFailed()
  }
}

import Model
import NIOCore

/// Runs a program. Its exit code determines the status.
struct ScriptProbe: Probe {
  let arguments: [String]
  let timeout: GoDuration
  let outputLimit: Int

  func run(on loop: any EventLoop, _ finish: @escaping Attempt.Finish) -> any CancellableRun {
    let script = ScriptRun()
    let attempt = Attempt(on: loop, timeout: timeout, finish)
    let timeout = timeout
    attempt.limit({ .critical("Timed out (\(timeout)) running check") }, after: { script.kill() })
    script.start(arguments, outputLimit: outputLimit) { outcome in
      switch outcome {
      case .notStarted(let reason): attempt.finish(.critical(reason))
      case .exited(let code, let output):
        attempt.finish(.exited(code, output: output.textWithLoss))
      }
    }
    return RunningScript(attempt: attempt, script: script)
  }
}

/// A running program, which is killed when the run is cancelled.
struct RunningScript: CancellableRun {
  let attempt: Attempt
  let script: ScriptRun

  func cancel() {
    attempt.cancel()
    script.kill()
  }
}

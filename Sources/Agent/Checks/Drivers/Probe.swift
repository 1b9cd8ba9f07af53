import NIOCore

/// Performs one run of a check.
protocol Probe: Sendable {
  /// Starts a run, which ends within the probe's timeout.
  ///
  /// - Parameter finish: called once on any thread, unless the run is cancelled.
  func run(on loop: any EventLoop, _ finish: @escaping Attempt.Finish) -> any CancellableRun
}

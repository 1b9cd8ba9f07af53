import NIOCore

/// The only way to reach a worker from another thread. `Worker` and all that it owns are not `Sendable`, so the compiler
/// keeps them on their event loop.
struct WorkerHandle: Sendable {
  let loop: any EventLoop
  private let box: NIOLoopBoundBox<Worker?>
  private let makeWorker: @Sendable () -> Worker

  /// - Parameter makeWorker: called on `loop`, when the worker is first needed.
  init(on loop: any EventLoop, makeWorker: @escaping @Sendable () -> Worker) {
    self.loop = loop
    self.makeWorker = makeWorker
    box = .makeEmptyBox(eventLoop: loop)
  }

  /// Traps unless it is called on `loop`.
  var worker: Worker {
    if let worker = box.value { return worker }
    let worker = makeWorker()
    box.value = worker
    return worker
  }

  func run<Value: Sendable>(_ body: @escaping @Sendable (Worker) -> Value) -> EventLoopFuture<Value> {
    loop.submit { body(worker) }
  }

  func startTicking() {
    loop.scheduleRepeatedTask(initialDelay: Worker.tickInterval, delay: Worker.tickInterval) { _ in worker.tick() }
  }
}

import NIOCore

/// A request that the proxy makes itself, and whose response nobody reads: a mirrored one, or spans for a collector.
final class Errand: Stream, Origin {
  /// At a time, for each worker. More are dropped, so that a slow mirror costs the real requests nothing.
  private static let countMax = 256

  var delegate: (any StreamDelegate)?
  var isHTTP2: Bool { true }
  var arrival: Arrival { Arrival() }
  private let worker: Worker
  private let routes: Routes
  private let done: (Passage) -> Void

  @discardableResult init?(
    _ request: [Part], by routes: Routes, _ worker: Worker, done: @escaping (Passage) -> Void = { _ in }
  ) {
    guard worker.errands.count < Self.countMax else { return nil }
    (self.worker, self.routes, self.done) = (worker, routes, done)
    let exchange = Exchange(self, from: self, worker)
    worker.errands[ObjectIdentifier(self)] = exchange
    for part in request { exchange.received(part) }
  }

  func admit(_ request: Head, _ passage: Passage) -> Admission { routes.admit(request, passage, source: "", worker) }

  func report(_ passage: Passage) {
    worker.errands[ObjectIdentifier(self)] = nil
    passage.count()
    done(passage)
  }

  func began(_ exchange: Exchange, _ passage: Passage) {}
  func upgraded(_ passage: Passage) {}
  func send(_ part: Part) {}
  func pause(_ isPaused: Bool) {}
  func reset() {}
}

import Basics
import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulTelemetry
import Synchronization

/// Counts requests per caller and keeps recent slow ones.
package final class RequestLedger: Sendable {
  /// The counts of one event loop, so that loops do not contend.
  package final class Page: Sendable {
    package struct Counts {
      package var requests = 0
      var slow = 0
      package var refused = 0
    }

    /// Counts cover the current period and the one before; in nanoseconds.
    package static let period: UInt64 = 5 * 60 * 1_000_000_000
    static let callersMax = 4096

    private struct State {
      var period: UInt64 = 0
      var current: [Caller: Counts] = [:]
      var previous: [Caller: Counts] = [:]

      mutating func advance(to now: UInt64) {
        let new = now / Page.period
        guard new > period else { return }
        previous = new == period + 1 ? current : [:]
        current = [:]
        period = new
      }
    }

    private let state = Mutex(State())

    package func count(_ caller: Caller, now: UInt64, _ change: (inout Counts) -> Void) {
      // No real token is this long, and the table must not retain arbitrary client data.
      guard caller.token.utf8.count <= 256 else { return }
      state.withLock { state in
        state.advance(to: now)
        change(&state.current[caller, default: Counts()])
        guard state.current.count > Self.callersMax else { return }
        let busiest = state.current.sorted { $0.value.requests > $1.value.requests }.prefix(Self.callersMax / 2)
        state.current = Dictionary(uniqueKeysWithValues: busiest.map { ($0, $1) })
      }
    }

    package func counts(now: UInt64) -> [(key: Caller, value: Counts)] {
      state.withLock { state in
        state.advance(to: now)
        return Array(state.current) + Array(state.previous)
      }
    }
  }

  private static let slowKept = 100
  private static let callersShown = 50
  private static let slowCount = MetricsRegistry.shared.counter("api.http.slow")

  private let resolver: any AuthorizerResolver
  private let pages = Mutex<[Page]>([])
  private let slow = Mutex(CircularBuffer<(caller: Caller, request: RequestReport.SlowRequest)>())
  /// The second in which a slow request was logged last.
  private let loggedIn = Atomic<Int64>(0)

  init(_ resolver: any AuthorizerResolver) { self.resolver = resolver }

  package func newPage() -> Page {
    let page = Page()
    pages.withLock { $0.append(page) }
    return page
  }

  /// Logs at most once a second: when one request is slow, thousands may be.
  func noteSlow(_ caller: Caller, suffix: String, took duration: GoDuration) {
    Self.slowCount.increment()
    var request = RequestReport.SlowRequest()
    request.time = Timestamp(unixNanoseconds: WallClock.nanoseconds)
    request.duration = duration
    request.client = caller.address
    request.method = caller.method.name
    request.path =
      caller.route
      + suffix.prefix(
        256
      )
    slow.withLock {
      $0.append((caller, request))
      if $0.count > Self.slowKept { $0.removeFirst() }
    }
    guard loggedIn.exchange(request.time.seconds, ordering: .relaxed) != request.time.seconds else { return }
    LogOutput.shared.log(
      .warn, "agent.http", "slow request",
      ["method": request.method, "url": request.path, "from": request.client, "latency": duration.description])
  }

  package func report(on loop: any EventLoop) -> EventLoopFuture<RequestReport> {
    let busiest = self.busiest
    let slow = slow.withLock { Array($0.reversed()) }
    let accessors = Set(busiest.map(\.key.token) + slow.map(\.caller.token)).map { token in
      let promise = loop.makePromise(of: (String, String).self)
      resolver.accessor(of: token) { promise.succeed((token, $0)) }
      return promise.futureResult
    }
    return EventLoopFuture.whenAllSucceed(accessors, on: loop).map { pairs in
      let accessors = Dictionary(uniqueKeysWithValues: pairs)
      var report = RequestReport()
      for (caller, var client) in busiest {
        client.accessorID = accessors[caller.token] ?? ""
        report.clients.append(client)
      }
      for (caller, var request) in slow {
        request.accessorID = accessors[caller.token] ?? ""
        report.slow.append(request)
      }
      return report
    }
  }

  /// Those with slow or refused requests come first.
  private var busiest: [(key: Caller, value: RequestReport.Client)] {
    var clients: [Caller: RequestReport.Client] = [:]
    for (caller, counts) in pages.withLock({ $0 }).flatMap({ $0.counts(now: MetricClock.now) }) {
      var client = clients[caller] ?? RequestReport.Client()
      client.address = caller.address
      client.method = caller.method.name
      client.route = caller.route
      client.requests += counts.requests
      client.slow += counts.slow
      client.refused += counts.refused
      clients[caller] = client
    }
    func weight(_ client: RequestReport.Client) -> (Int, Int) { (client.slow + client.refused, client.requests) }
    return Array(clients.sorted { weight($0.value) > weight($1.value) }.prefix(Self.callersShown))
  }
}

import Basics
import Logging
import NIOCore
import ProconsulDialing
import ProconsulSystem
import Synchronization

/// Knows where to reach each recursor. Shared by all loops of a server.
///
/// The machine's name server may be this agent, so a lookup can come back as a query to forward. Queries therefore use the last
/// known address, and wait only briefly for the very first one.
final class RecursorDirectory: Sendable {
  typealias Lookup = @Sendable (RecursorAddress, any EventLoop) -> EventLoopFuture<[SocketAddress]>

  private struct Entry {
    var address: SocketAddress?
    /// Completes when queries should stop waiting for the first lookup; nil after that lookup.
    var first: EventLoopFuture<Void>?
    /// When the next query starts a lookup.
    var renewal = NIODeadline.distantFuture
    /// What was logged last.
    var problem: String?
  }

  private static let firstWait = TimeAmount.seconds(1)
  private static let lifetime = TimeAmount.seconds(30)
  private static let retryDelay = TimeAmount.seconds(2)

  private let listeners: [SocketAddress]
  private let logger: Logger
  private let lookUp: Lookup
  private let entries = Mutex<[RecursorAddress: Entry]>([:])

  /// - Parameter listeners: the agent's own DNS addresses, to which nothing may be forwarded.
  init(
    listeners: [SocketAddress] = [], logger: Logger,
    lookUp: @escaping Lookup = {
      HostResolver.addresses(of: $0.host, port: Int($0.port), within: HostResolver.patience, on: $1)
    }
  ) {
    self.listeners = listeners
    self.logger = logger
    self.lookUp = lookUp
  }

  /// Forgets all other recursors, and looks up these, so that their problems are logged before the first query.
  func reset(to recursors: [RecursorAddress], on loop: any EventLoop) {
    entries.withLock { entries in
      entries = entries.filter { recursors.contains($0.key) }
    }
    for recursor in recursors { _ = address(of: recursor, on: loop) }
  }

  /// - Returns: nil if the recursor has no usable address at present.
  func address(of recursor: RecursorAddress, on loop: any EventLoop, now: NIODeadline = .now()) -> EventLoopFuture<
    SocketAddress?
  > {
    var first: EventLoopPromise<Void>?
    let (entry, isDue) = entries.withLock { entries in
      if let entry = entries[recursor] {
        if entry.renewal <= now { entries[recursor]?.renewal = .distantFuture }
        return (entry, entry.renewal <= now)
      }
      first = loop.makePromise()
      let entry = Entry(first: first?.futureResult)
      entries[recursor] = entry
      return (entry, true)
    }
    if isDue { renew(recursor, on: loop, first: first) }
    guard let waiting = entry.first else { return loop.makeSucceededFuture(entry.address) }
    return waiting.hop(to: loop).map { self.entries.withLock { $0[recursor]?.address } }
  }

  private func renew(_ recursor: RecursorAddress, on loop: any EventLoop, first: EventLoopPromise<Void>?) {
    let timer = first.map { _ in loop.scheduleTask(in: Self.firstWait) {} }
    timer?.futureResult.whenComplete { _ in first?.succeed() }
    lookUp(recursor, loop).whenComplete { result in
      self.record(result, for: recursor)
      timer?.cancel()
    }
  }

  private func record(_ result: Result<[SocketAddress], any Error>, for recursor: RecursorAddress) {
    let usable = (try? result.get())?.preferringIPv4.first { !isOwn($0) }
    let problem: String? =
      switch result {
      case .success: usable == nil ? "it is this agent's own DNS address" : nil
      case .failure(let error): "\(error)"
      }
    let isNews = entries.withLock { entries in
      guard var entry = entries[recursor] else { return false }
      defer { entries[recursor] = entry }
      // An outage of the machine's name servers leaves the last address in use.
      if case .success = result { entry.address = usable }
      entry.first = nil
      entry.renewal = .now() + (entry.address == nil ? Self.retryDelay : Self.lifetime)
      return exchange(&entry.problem, with: problem) != problem
    }
    guard isNews, let problem else { return }
    logger.warning(
      "found no usable address for a recursor", metadata: ["recursor": "\(recursor)", "error": "\(problem)"])
  }

  private func isOwn(_ address: SocketAddress) -> Bool {
    var target = IPAddress(address.addressBytes)
    // The kernel delivers to loopback what is sent to the wildcard address.
    if target.isUnspecified { target = IPAddress(target.isIPv4 ? "127.0.0.1" : "::1") ?? target }
    return listeners.contains { listener in
      guard listener.port == address.port else { return false }
      let bound = IPAddress(listener.addressBytes)
      guard bound.isUnspecified else { return bound == target }
      // The wildcard of IPv6 also receives IPv4.
      return (target.isIPv4 || !bound.isIPv4)
        && (target.isLoopback || InterfaceAddress.all.contains { IPAddress($0.address) == target })
    }
  }
}

package import NIOCore
import NIOPosix
import ProconsulSystem
import Synchronization

/// Finds the addresses of names for `HostResolver`.
package protocol LookupBackend: Sendable {
  /// At least one address, the preferred one first, with any port.
  typealias Outcome = Result<[SocketAddress], LookupFailure>
  typealias Completion = @Sendable (Outcome) -> Void

  /// Must not block.
  ///
  /// - Parameters:
  ///   - deadline: the caller stops waiting then, so `completion` need not be called afterwards.
  ///   - completion: is called at most once, on any thread, and does not block.
  func lookUp(_ host: String, until deadline: NIODeadline, _ completion: @escaping Completion)
}

/// Looks up host names. No lookup waits for another. An IP address is returned at once.
package enum HostResolver {
  /// For callers without a deadline of their own. It leaves time for several search domains if the first name server is silent.
  package static let patience = TimeAmount.seconds(30)

  private static let backend = Mutex<any LookupBackend>(ThreadedLookups())

  /// Replaces the C library's resolver in the whole process. For the start of a program.
  package static func install(_ new: any LookupBackend) { backend.withLock { $0 = new } }

  /// - Returns: at least one address, the preferred one first. Fails with `LookupFailure` only.
  package static func addresses(
    of host: String, port: Int, within timeout: TimeAmount, on loop: any EventLoop
  ) -> EventLoopFuture<[SocketAddress]> {
    if let known = withoutLookup(host, port) { return loop.makeCompletedFuture { try known.get() } }
    let promise = loop.makePromise(of: [SocketAddress].self)
    let deadline = NIODeadline.now() + timeout
    // The loop's shutdown fails the timer, and so completes the promise. The loop is not touched after that.
    let pending = Mutex<EventLoopPromise<[SocketAddress]>?>(promise)
    let finish: LookupBackend.Completion = { outcome in
      pending.withLock { $0.take() }?.completeWith(outcome.mapError { $0 })
    }
    let timer = loop.scheduleTask(deadline: deadline) {}
    timer.futureResult.whenComplete { _ in finish(.failure(LookupFailure(host: host, reason: .timeout))) }
    promise.futureResult.whenComplete { _ in timer.cancel() }
    lookUp(host, port, until: deadline, finish)
    return promise.futureResult
  }

  /// The same for tasks.
  package static func addresses(
    of host: String, port: Int = 0, within timeout: TimeAmount = patience
  ) async throws(LookupFailure) -> [SocketAddress] {
    if let known = withoutLookup(host, port) { return try known.get() }
    do {
      return try await addresses(of: host, port: port, within: timeout, on: MultiThreadedEventLoopGroup.singleton.any())
        .get()
    } catch {
      throw error as? LookupFailure ?? LookupFailure(host: host, reason: .other("\(error)"))
    }
  }

  /// The same for threads that may block.
  package static func waitForAddresses(
    of host: String, port: Int = 0, within timeout: TimeAmount = patience
  ) throws(LookupFailure) -> [SocketAddress] {
    if let known = withoutLookup(host, port) { return try known.get() }
    let outcome = Monitor<LookupBackend.Outcome?>(nil)
    let (seconds, nanoseconds) = Platform.monotonicTime()
    let end = NIODeadline.uptimeNanoseconds(UInt64(seconds) * 1_000_000_000 + UInt64(nanoseconds)) + timeout
    lookUp(host, port, until: .now() + timeout) { found in outcome.withLockAndNotify { $0 = found } }
    guard let found = outcome.wait(until: end.uptimeNanoseconds, { $0 }) else {
      throw LookupFailure(host: host, reason: .timeout)
    }
    return try found.get()
  }

  /// Whether a name server can be asked for this name. Underscores are allowed, since services and containers have them.
  package static func isWellFormed(_ name: String) -> Bool {
    let dot = UInt8(ascii: ".")
    let bytes = name.utf8.dropLast(name.utf8.last == dot ? 1 : 0)
    func isAllowed(_ byte: UInt8) -> Bool {
      switch Unicode.Scalar(byte) {
      case "a"..."z", "A"..."Z", "0"..."9", "-", "_": true
      default: false
      }
    }
    return bytes.count <= 253
      && bytes.split(separator: dot, omittingEmptySubsequences: false).allSatisfy {
        (1...63).contains($0.count) && $0.allSatisfy(isAllowed)
      }
  }

  private static func withoutLookup(_ host: String, _ port: Int) -> LookupBackend.Outcome? {
    guard UInt16(exactly: port) != nil else {
      return .failure(LookupFailure(host: host, reason: .other("invalid port")))
    }
    // C functions would see only what precedes a null byte.
    if host.isEmpty || host.utf8.contains(0) { return .failure(LookupFailure(host: host)) }
    if let address = try? SocketAddress(ipAddress: host, port: port) { return .success([address]) }
    guard host.first?.isNumber == true, var address = SystemResolver.address(writtenAs: host) else { return nil }
    address.port = port
    return .success([address])
  }

  private static func lookUp(
    _ host: String, _ port: Int, until deadline: NIODeadline, _ completion: @escaping LookupBackend.Completion
  ) {
    backend.withLock { $0 }.lookUp(host, until: deadline) { outcome in
      completion(
        outcome.map { addresses in
          addresses.map {
            var address = $0
            address.port = port
            return address
          }
        })
    }
  }
}

extension [SocketAddress] {
  /// The IPv4 addresses before the others, for callers that use only one: many servers listen on IPv4 alone.
  package var preferringIPv4: [SocketAddress] { filter { $0.protocol == .inet } + filter { $0.protocol != .inet } }
}

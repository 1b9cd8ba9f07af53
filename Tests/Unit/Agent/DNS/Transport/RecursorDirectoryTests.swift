import Logging
import ProconsulTestIsolation
import NIOCore
import NIOPosix
import ProconsulDialing
import Synchronization
import Testing

@testable import ProconsulDNS

@Suite(.exclusive) struct RecursorDirectoryTests {
  private let loop = MultiThreadedEventLoopGroup.singleton.next()

  private func address(_ text: String, port: Int = 53) throws -> SocketAddress {
    try SocketAddress(ipAddress: text, port: port)
  }

  @Test(arguments: [
    ("127.0.0.1", "127.0.0.1", false), ("127.0.0.1", "localhost:54", true), ("127.0.0.1", "127.0.0.2", true),
    ("127.0.0.1", "0.0.0.0", false), ("0.0.0.0", "127.0.0.2", false), ("::", "localhost", false),
    ("0.0.0.0", "::1", true), ("0.0.0.0", "198.51.100.77", true),
  ])
  func theAgentIsNotItsOwnRecursor(listener: String, recursor: String, isUsable: Bool) async throws {
    let directory = RecursorDirectory(listeners: [try address(listener)], logger: Logger(label: "dns"))
    let recursor = try #require(RecursorAddress(recursor))
    #expect(try await (directory.address(of: recursor, on: loop).get() != nil) == isUsable)
  }

  @Test func theLastAddressIsUsedUntilALookupFindsAnother() async throws {
    let (old, new) = (try address("192.0.2.1"), try address("192.0.2.2"))
    let outcomes = Mutex<[LookupBackend.Outcome]>([
      .success([try address("fd00::1"), old]), .failure(LookupFailure(host: "ns")), .success([new]),
    ])
    let directory = RecursorDirectory(logger: Logger(label: "dns")) { _, loop in
      loop.makeCompletedFuture { try outcomes.withLock { try $0.nextScripted() }.get() }
    }
    let recursor = try #require(RecursorAddress("ns"))
    var seen: [SocketAddress?] = []
    for seconds: Int64 in [0, 0, 3600, 3600, 0] {
      let found = loop.flatSubmit { [loop] in directory.address(of: recursor, on: loop, now: .now() + .seconds(seconds))
      }
      seen.append(try await found.get())
    }
    #expect(seen == [old, old, old, old, new])
  }

  @Test func aLookupThatNeverEndsIsNeitherAwaitedNorRepeated() async throws {
    let pending = loop.makePromise(of: [SocketAddress].self)
    let count = Mutex(0)
    let directory = RecursorDirectory(logger: Logger(label: "dns")) { _, _ in
      count.withLock { $0 += 1 }
      return pending.futureResult
    }
    let recursor = try #require(RecursorAddress("ns"))
    for _ in 0..<3 { #expect(try await directory.address(of: recursor, on: loop).get() == nil) }
    #expect(count.withLock { $0 } == 1)
    pending.succeed([])
  }
}

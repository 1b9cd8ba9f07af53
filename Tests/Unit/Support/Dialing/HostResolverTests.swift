import Basics
import NIOCore
import NIOPosix
import ProconsulSystem
import ProconsulTestIsolation
import Testing

@testable import ProconsulDialing

@Suite(.exclusive) struct HostResolverTests {
  private let loop = MultiThreadedEventLoopGroup.singleton.next()

  @Test(arguments: [
    ("web", true), ("Web-1.eu_west.example.", true), ("", false), (".", false), ("a..b", false), ("a b", false),
    ("a\\.b", false), ("bücher.example", false), (String(repeating: "a", count: 63), true),
    (String(repeating: "a", count: 64), false), (String(repeating: "a.", count: 127), true),
    (String(repeating: "a.", count: 128), false),
  ])
  func namesAreLabelsOfLimitedLength(name: String, isWellFormed: Bool) {
    #expect(HostResolver.isWellFormed(name) == isWellFormed)
  }

  @Test(arguments: ["localhost", "127.0.0.1", "127.1"])
  func addressesHaveTheWantedPort(host: String) async throws {
    let expected = try SocketAddress(ipAddress: "127.0.0.1", port: 81)
    #expect(try await HostResolver.addresses(of: host, port: 81).contains(expected))
    #expect(try HostResolver.waitForAddresses(of: host, port: 81).contains(expected))
  }

  @Test(arguments: [
    ("", 80, "lookup : no such host"), ("127.0.0.1", 65536, "lookup 127.0.0.1: invalid port"),
    ("localhost", -1, "lookup localhost: invalid port"), ("localhost\0x", 80, "lookup localhost\0x: no such host"),
  ])
  func aConnectionToNonsenseFailsInTheLookup(host: String, port: Int, text: String) async {
    let connecting = Connector(on: loop, timeout: .seconds(30)).connect(host: host, port: port)
    let failure = await #expect(throws: ConnectionFailure.self) { try await connecting.get() }
    #expect(failure == ConnectionFailure(.unreachable, "dial tcp: \(text)"))
  }

  @Test func aNameLeadsToTheAddressThatListens() async throws {
    let server = try await ServerBootstrap(group: loop).bind(host: "127.0.0.1", port: 0).get()
    let port = try #require(server.localAddress?.port)
    let channel = try await Connector(on: loop, timeout: .seconds(30)).connect(host: "localhost", port: port).get()
    #expect(channel.remoteAddress == server.localAddress)
    try await channel.close()
    try await server.close()
  }

  @Test func threadsAreSharedAndBoundedButLocalhostNeverQueues() {
    let isReleased = Monitor(false)
    let (asked, answered) = (Monitor<[String]>([]), Monitor<[String]>([]))
    let lookups = ThreadedLookups(threadsMax: 2) { host in
      asked.withLockAndNotify { $0.append(host) }
      if host != "localhost" { isReleased.waitUntil { $0 ? () : nil } }
      return .failure(LookupFailure(host: host))
    }
    for host in ["a", "a", "b", "expired", "c", "localhost"] {
      lookups.lookUp(host, until: host == "expired" ? .distantPast : .distantFuture) { _ in
        answered.withLockAndNotify { $0.append(host) }
      }
    }
    #expect(answered.waitUntil { $0.isEmpty ? nil : $0 } == ["localhost"])
    #expect(asked.waitUntil { $0.count < 3 ? nil : $0.sorted() } == ["a", "b", "localhost"])
    isReleased.withLockAndNotify { $0 = true }
    #expect(answered.waitUntil { $0.count < 5 ? nil : $0.sorted() } == ["a", "a", "b", "c", "localhost"])
    #expect(asked.withLock { $0.sorted() } == ["a", "b", "c", "localhost"])
  }
}

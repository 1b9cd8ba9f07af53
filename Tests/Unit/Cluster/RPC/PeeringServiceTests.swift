import Model
import NIOCore
import NIOHPACK
import ProconsulGRPC
import Synchronization
import Testing

@testable import ProconsulRPC
@testable import ProconsulServerTestSupport

/// Consul's agents ask whom else the proxies of a service trust before they configure one.
@Suite struct PeeringServiceTests {
  /// Delivers one response to the waiting test.
  private final class Receiver: GRPCResponses {
    private let messages = Mutex<[ByteBuffer]>([])
    private let done: CheckedContinuation<([ByteBuffer], GRPCStatus), Never>

    init(_ done: CheckedContinuation<([ByteBuffer], GRPCStatus), Never>) { self.done = done }

    func received(_ message: ByteBuffer) { messages.withLock { $0.append(message) } }
    func ended(_ status: GRPCStatus) { done.resume(returning: (messages.withLock { $0 }, status)) }
  }

  private static func answer(
    _ server: TestServer, _ method: String, _ metadata: HPACKHeaders = [:]
  ) async throws -> ([ByteBuffer], GRPCStatus) {
    let connection = try await server.connection()
    return await withCheckedContinuation { continuation in
      let receiver = Receiver(continuation)
      connection.loop.execute { connection.call(PeeringService.path + method, [], metadata: metadata, receiver) }
    }
  }

  @Test func thereAreNoPeers() async throws {
    let server = try await TestServer(1, of: ["127.88.41.1"])
    let (bundles, status) = try await Self.answer(server, "TrustBundleListByService")
    #expect(status.code == .ok && bundles.count == 1)
    #expect(try TrustBundles(try #require(bundles.first)) == TrustBundles(index: PeeringService.index))
    let (peerings, _) = try await Self.answer(server, "PeeringList")
    #expect(try Peerings(try #require(peerings.first)) == Peerings(index: PeeringService.index))
    // Who knows that already waits for a change.
    let began = ContinuousClock.now
    let wait: HPACKHeaders = ["min-query-index": "1", "max-query-time": "100ms"]
    let (again, _) = try await Self.answer(server, "TrustBundleListByService", wait)
    #expect(again == bundles && ContinuousClock.now - began >= .milliseconds(100))
    await server.stop()
  }
}

import Model
import NIOCore
import NIOHPACK
import ProconsulGRPC
import ProconsulKernel
import ProconsulTestIsolation
import Testing

@testable import ProconsulRPC
@testable import ProconsulServerTestSupport

/// Consul's agents ask whom else the proxies of a service trust before they configure one.
@Suite(.exclusive) struct GRPCMethodsTests {
  private static func call(
    _ server: TestServer, _ path: String, _ metadata: HPACKHeaders = [:]
  ) async throws -> UnaryCall.Response {
    let connection = try await server.connection()
    return try await withCheckedThrowingContinuation { continuation in
      UnaryCall(on: connection.loop).start(
        path, [], metadata, timeout: .seconds(60), connect: { $0(.success(connection)) }
      ) { continuation.resume(with: $0) }
    }
  }

  @Test func aQueryReportsItsIndexAndWaitsForAChange() async throws {
    let server = try await TestServer()
    let path = "/hashicorp.consul.internal.peering.PeeringService/TrustBundleListByService"
    let first = try await Self.call(server, path)
    #expect(first.metadata.first(name: "index") == "1" && first.message == [8, 1])
    let began = ContinuousClock.now
    let again = try await Self.call(server, path, ["min-query-index": "1", "max-query-time": "100ms"])
    #expect(again.message == first.message && ContinuousClock.now - began >= .milliseconds(100))
    await server.stop()
  }

  @Test func optionsSurviveAsMetadata() {
    var options = QueryOptions(in: .default)
    options.token = "secret"
    options.minIndex = 7
    options.maxTime = .milliseconds(1500)
    for consistency in [QueryOptions.Consistency.stale, .consistent, .leaseBased] {
      options.consistency = consistency
      #expect(QueryOptions(HPACKHeaders(options)) == options)
    }
  }
}

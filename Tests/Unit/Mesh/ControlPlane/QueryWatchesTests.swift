import Model
import NIOCore
import NIOEmbedded
import ProconsulKernel
import Testing

@testable import ProconsulCA
@testable import ProconsulControlPlane

@Suite struct QueryWatchesTests {
  /// Never responds.
  private final class Servers: Backend {
    typealias Completion<Value> = @Sendable (Result<Value, ServerError>) -> Void

    let datacenter = "dc1"
    let datacenters = ["dc1"]
    let leaderAddress = ""
    let peerAddresses: [String] = []

    func query<Query: ReadQuery>(
      _: Query, _: QueryOptions, on: any EventLoop, _: @escaping Completion<Answer<Query.Reply>>
    ) -> (any PendingQuery)? { nil }
    func write<Request: WriteRequest>(
      _: Request, in scope: Scope, datacenter: String, token: String, on: any EventLoop,
      _: @escaping Completion<Request.Reply>
    ) {}
    func saveSnapshot(_: QueryOptions, on: any EventLoop, _: @escaping Completion<Answer<any SnapshotArchiveStream>>) {}
    func restoreSnapshot(
      _: SpoolFile, datacenter: String, token: String, on: any EventLoop, _: @escaping Completion<Void>
    ) {}
  }

  private final class Proxy: Dependent {
    func inputChanged() {}
  }

  @Test func anAnswerIsFollowedUntilNobodyHasReadItForAWhile() {
    let (loop, servers, proxy) = (EmbeddedEventLoop(), Servers(), Proxy())
    let watches = QueryWatches(
      cache: AgentCache(backend: servers), leaves: LeafCertificates(backend: servers, on: loop), on: loop)
    for _ in 0..<3 {
      var inputs = WatchedInputs(watches, token: "", for: proxy)
      _ = inputs.answer(ConnectCARoots(), of: .default, in: "dc2", isRequired: false)
      #expect(inputs.isProvisional && inputs.missing.isEmpty)
      watches.release(Array(inputs.used.values), proxy)
      loop.advanceTime(by: .seconds(20))
      #expect(watches.count == 1)
    }
    loop.advanceTime(by: .seconds(20))
    #expect(watches.count == 0)
  }
}

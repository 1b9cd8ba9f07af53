import Model
import NIOCore
import ProconsulKernel
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulLocalAgent

@Suite(.exclusive) struct FencedWriterTests {
  /// Answers each write with the next result: an epoch to retry with, or 0 for success.
  private final class Servers: CatalogWriter {
    let results: Mutex<[Result<UInt64, ServerError>]>
    let epochs = Mutex<[UInt64?]>([])

    init(_ results: [Result<UInt64, ServerError>]) { self.results = Mutex(results) }

    func write<Write: NodeWrite>(
      _ request: Fenced<Write>, in scope: Scope, token: String, on loop: any EventLoop,
      _ completion: @escaping @Sendable (Result<SyncReceipt, ServerError>) -> Void
    ) {
      epochs.withLock { $0.append(request.epoch) }
      guard let result = try? results.withLock({ try $0.nextScripted() }) else { return }
      completion(
        result.map { epoch in
          var receipt = SyncReceipt()
          receipt.retryWithEpoch = epoch
          return receipt
        })
    }
  }

  static let cases: [(results: [Result<UInt64, ServerError>], epochs: [UInt64?])] = [
    ([.success(0), .success(0)], [0, 0]),
    ([.success(7), .success(0), .success(0)], [0, 7, 7]),
    ([.success(7), .failure(.noLeader), .success(0)], [0, 7, 7]),
    ([.success(7), .failure(.interrupted("timeout")), .success(8), .success(0)], [0, 7, 0, 8]),
    ([.success(7), .failure(.overBudget("full")), .success(0)], [0, 7, 7]),
    ([.success(7), .failure(.rejected(MatchedPhrase.overBudget)), .success(8), .success(0)], [0, 7, 0, 8]),
    ([.success(1), .success(2), .success(3), .success(4), .success(0)], [0, 1, 2, 3, 4]),
  ]

  @Test(arguments: cases)
  func twoWritesGoUnderTheseEpochs(results: [Result<UInt64, ServerError>], epochs: [UInt64?]) {
    let servers = Servers(results)
    let writer = FencedWriter(servers)
    for _ in 0..<2 {
      writer.write(CatalogDeregister(DeregisterRequest()), in: .default, token: "", on: TestAgent.loop) { _ in }
    }
    #expect(servers.epochs.withLock { $0 } == epochs)
  }
}

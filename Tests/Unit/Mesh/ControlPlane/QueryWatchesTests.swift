import ProconsulProxyConfiguration
import Model
import NIOCore
import NIOEmbedded
import ProconsulBackendTestSupport
import ProconsulKernel
import Testing

@testable import ProconsulCA
@testable import ProconsulControlPlane

@Suite struct QueryWatchesTests {
  private final class Proxy: Dependent {
    func inputChanged() {}
  }

  /// Reads one query in another datacenter, which is pending for good, or none.
  private struct Recipe: PartRecipe {
    let number: Int
    let reads: Bool

    final class Part: Sendable {}

    func make(in context: Int, from inputs: inout some ProxyInputs) -> Part {
      if reads { _ = inputs.answer(ConnectCARoots(), of: .default, in: "dc\(number)", isRequired: true) }
      return Part()
    }
  }

  @Test func aPartIsKeptWhileItIsAskedForInTheSameContextAndLacksNothing() {
    let (loop, servers, proxy, kept) = (EmbeddedEventLoop(), ScriptedBackend.frozen(), Proxy(), KeptParts())
    let watches = QueryWatches(
      cache: AgentCache(backend: servers), leaves: LeafCertificates(backend: servers, on: loop), on: loop)
    var last: [Int: Recipe.Part] = [:]
    /// - Returns: the numbers of the parts that were built.
    func run(_ numbers: Range<Int>, context: Int = 0) -> [Int] {
      var inputs = WatchedInputs(watches, token: "", for: proxy, keeping: kept)
      let parts = zip(numbers, inputs.parts(numbers.map { Recipe(number: $0, reads: $0 == 0) }, in: context))
      #expect(inputs.missing.isEmpty == !numbers.contains(0))
      watches.dropLater(kept.finishRun())
      loop.advanceTime(by: .seconds(40))
      defer { last.merge(parts) { $1 } }
      return parts.filter { last[$0] !== $1 }.map(\.0)
    }
    #expect(run(0..<20) == Array(0..<20))
    #expect(run(0..<21) == [0, 20] && watches.count == 1)
    #expect(run(2..<21) == [] && watches.count == 0)
    #expect(run(1..<21) == [1])
    #expect(run(0..<21, context: 1) == Array(0..<21) && watches.count == 1)
    watches.dropLater(kept.removeAll())
    loop.advanceTime(by: .seconds(40))
    #expect(watches.count == 0)
  }

  @Test func anAnswerIsFollowedUntilNobodyHasReadItForAWhile() {
    let (loop, servers, proxy) = (EmbeddedEventLoop(), ScriptedBackend.frozen(), Proxy())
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

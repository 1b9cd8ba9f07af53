import Model
import NIOCore
package import ProconsulKernel
import ProconsulRPCFraming

/// Decodes the results of reads on the agent that asked, and keeps them (wire/rpc.md, section 7.5).
///
/// Every read still goes to a server, which evaluates it with the caller's token. A held result is used only if the server
/// says that it would have sent the same, so one result serves all tokens and consistency modes.
package final class HeldReplies: Sendable {
  final class Held: Sendable {
    let digest: Bytes
    fileprivate let reply: any Sendable

    fileprivate init(_ reply: any Sendable, digest: Bytes) {
      self.reply = reply
      self.digest = digest
    }
  }

  /// What a request tells the server.
  struct Offer: Sendable {
    fileprivate let key: RecentResults.Key
    /// Kept until the response, even if it is evicted meanwhile.
    let held: Held?
  }

  package let rows = RowPool()
  private let recent = RecentResults(limit: 32 << 20, sweepInterval: .seconds(60))

  /// Nil for a query whose results are not kept.
  func offer(for query: some ReadQuery, in scope: Scope) -> Offer? {
    (query.heldReplyKey?.in(scope)).map { Offer(key: $0, held: recent.find($0) as? Held) }
  }

  /// The answer that a server's response stands for. It may run on any thread.
  func answer<Query: ReadQuery>(
    to query: Query.Type, _ body: ByteBuffer, _ offer: Offer?, on loop: any EventLoop
  ) -> Result<Answer<Query.Reply>, ServerError> {
    let response: Query.Response
    do throws(MessagePackError) {
      response = try Query.Response(decoding: body, whole: Query.isReplicated, acceptsOptInFields: true)
    } catch {
      return .failure(ServerError(RPCError.malformed("\(error)")))
    }
    guard let meta = Query.meta(of: response) else { return .success(Answer(value: Query.reply(response), index: 1)) }
    if meta.notModified {
      guard let held = offer?.held?.reply as? Query.Reply else {
        return .failure(ServerError(RPCError.malformed("the server confirmed a result that this agent does not hold")))
      }
      return .success(Answer(held, meta))
    }
    let reply = Query.sharingRows(Query.reply(response), in: rows, on: loop)
    if let offer, !meta.digest.isEmptyValue {
      recent.store(Held(reply, digest: meta.digest), offer.key, size: body.readableBytes, on: loop)
    }
    return .success(Answer(reply, meta))
  }
}

extension Answer {
  fileprivate init(_ reply: Reply, _ meta: RPCQueryMeta) {
    self.init(value: reply, index: max(meta.index, 1))
    knownLeader = meta.knownLeader
    isFiltered = meta.isFiltered
    accessIndex = meta.accessIndex
    lastContactMilliseconds = UInt64(clamping: meta.lastContact.nanoseconds / 1_000_000)
  }
}

import Model
import NIOCore
import ProconsulKernel
import ProconsulRPCFraming

/// Decodes the results of reads on the agent that asked (wire/rpc.md, section 7.5).
struct ReplyDecoder: Sendable {
  /// What a request tells the server. It keeps the content until the response, even if another call replaces that meanwhile.
  final class Offer: Sendable {
    fileprivate let slot: HeldReply
    let held: HeldReply.Content?

    init(_ slot: HeldReply) {
      self.slot = slot
      held = slot.content
    }
  }

  let rows = RowPool()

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
      guard let content = offer?.held, let held = content.reply as? Query.Reply else {
        return .failure(ServerError(RPCError.malformed("the server confirmed a result that this agent does not hold")))
      }
      return .success(Answer(held, meta))
    }
    let reply = Query.sharingRows(Query.reply(response), in: rows, on: loop)
    if !meta.digest.isEmptyValue { offer?.slot.content = (meta.digest, reply) }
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

import Model
import NIOCore
import ProconsulKernel
import ProconsulRPCFraming

/// Decodes the results of reads on the requesting agent (wire/rpc.md, section 7.5).
struct ReplyDecoder: Sendable {
  /// What a request tells the server about the reply that this agent holds. The offer retains that reply until the
  /// response arrives, even if another call replaces it meanwhile.
  struct Offer: Sendable {
    fileprivate let slot: LastReply
    let content: LastReply.Content?

    init(_ slot: LastReply) {
      self.slot = slot
      content = slot.content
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
      guard let last = offer?.content?.answer.typed(as: Query.Reply.self) else {
        return .failure(ServerError(RPCError.malformed("the server confirmed a result that this agent does not hold")))
      }
      return .success(last.with(meta: meta))
    }
    let answer = Answer(value: Query.sharingRows(Query.reply(response), in: rows, on: loop), index: 1)
    if !meta.digest.isEmptyValue { offer?.slot.content = (meta.digest, answer.untyped) }
    return .success(answer.with(meta: meta))
  }
}

extension Answer {
  @inline(__always)
  fileprivate func with(meta: RPCQueryMeta) -> Answer {
    var answer = self
    answer.index = max(meta.index, 1)
    answer.knownLeader = meta.knownLeader
    answer.isFiltered = meta.isFiltered
    answer.accessIndex = meta.accessIndex
    answer.lastContactMilliseconds = UInt64(clamping: meta.lastContact.nanoseconds / 1_000_000)
    return answer
  }
}

import Crypto
import Model
import NIOCore
import ProconsulKernel
import ProconsulRPCFraming

/// Encodes the results of reads on a server, once for all who ask (wire/rpc.md, section 7.5).
///
/// It takes results that were evaluated and filtered for their caller, so it decides nothing about freshness or permissions.
final class ReplyEncoder: Sendable {
  /// What is known about one result.
  private final class Encoded: Sendable {
    /// Retained so that the identities in the key are not reused.
    let reply: any Sendable
    /// Nil until a caller asks for it.
    let digest: Bytes?
    /// The last whole response, and the metadata in it.
    let response: (meta: RPCQueryMeta, body: ByteBuffer)?

    init(_ reply: any Sendable, digest: Bytes?, response: (meta: RPCQueryMeta, body: ByteBuffer)?) {
      self.reply = reply
      self.digest = digest
      self.response = response
    }
  }

  private let forCallersWithNamespaces = RecentResults(limit: 32 << 20, sweepInterval: .seconds(30))
  private let forOtherCallers = RecentResults(limit: 32 << 20, sweepInterval: .seconds(30))

  private func recent(_ options: RPCQueryOptions) -> RecentResults {
    options.knowsNamespaces ? forCallersWithNamespaces : forOtherCallers
  }

  /// The response to a request without a filter expression. `done` runs on `loop`.
  func encode<Query: ReadQuery>(
    _ answer: Answer<Query.Reply>, of query: Query.Type, _ options: RPCQueryOptions, on loop: any EventLoop,
    _ done: @escaping RPCMethods.LocalCompletion
  ) {
    let reply = answer.value
    let key = Query.key(of: reply)
    let known = key.flatMap { recent(options).find($0) as? Encoded }
    let meta = RPCQueryMeta(answer)
    if let known, let body = Self.response(known, meta, options) { return done(.success(body)) }
    guard Query.isLong(reply) else { return done(encodeAnew(reply, of: query, meta, options, key, known, on: loop)) }
    LongReplies.work(
      isLong: true, on: loop, { self.encodeAnew(reply, of: query, meta, options, key, known, on: loop) }, done)
  }

  /// The response with only the elements that match a filter expression.
  static func encode<Query: ReadQuery>(
    _ reply: Query.Reply, of query: Query.Type, _ meta: RPCQueryMeta, for options: RPCQueryOptions
  ) throws(ServerError) -> ByteBuffer {
    var response = try Query.response(reply)
    do throws(FilterError) {
      if !options.filter.isEmpty { try Query.filter(&response, by: options.filter) }
    } catch {
      throw .invalid("\(error)")
    }
    Query.setMeta(meta, of: &response)
    let encoded = ByteBuffer.encoding(response)
    if encoded.hasOptInField, !options.knowsNamespaces {
      throw .invalid(
        "the result of \(Query.method) involves namespaces, which the requesting agent would misread: upgrade that agent, and set tenancy.enabled on it"
      )
    }
    return encoded.bytes
  }

  /// The response, if it takes no encoding of the result.
  private static func response(_ known: Encoded, _ meta: RPCQueryMeta, _ options: RPCQueryOptions) -> ByteBuffer? {
    var meta = meta
    if options.wantsDigest {
      guard let digest = known.digest else { return nil }
      if digest == options.heldDigest {
        meta.notModified = true
        return ByteBuffer.encoding(meta, omitsUnsetFields: true).bytes
      }
      meta.digest = digest
    }
    return known.response?.meta == meta ? known.response?.body : nil
  }

  private func encodeAnew<Query: ReadQuery>(
    _ reply: Query.Reply, of query: Query.Type, _ meta: RPCQueryMeta, _ options: RPCQueryOptions,
    _ key: RecentResults.Key?, _ known: Encoded?, on loop: any EventLoop
  ) -> Result<ByteBuffer, ServerError> {
    Result { () throws(ServerError) in
      guard let key else { return try Self.encode(reply, of: query, meta, for: options) }
      var meta = meta
      var digest = known?.digest
      if options.wantsDigest, digest == nil {
        // Without metadata, so that all servers give the same digest for the same result.
        let plain = try Self.encode(reply, of: query, RPCQueryMeta(), for: options)
        digest = Bytes(Array(plain.withUnsafeReadableBytes { SHA256.hash(data: $0) }))
        let encoded = Encoded(reply, digest: digest, response: nil)
        if let body = Self.response(encoded, meta, options) {
          // The rows take about as much memory as their encoding.
          recent(options).store(encoded, key, size: plain.readableBytes, on: loop)
          return body
        }
      }
      if options.wantsDigest, let digest { meta.digest = digest }
      let body = try Self.encode(reply, of: query, meta, for: options)
      recent(options).store(Encoded(reply, digest: digest, response: (meta, body)), key, size: body.capacity, on: loop)
      return body
    }
  }
}

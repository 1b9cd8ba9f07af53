import Model
import ProconsulCA
import ProconsulGRPC
import ProconsulKernel

/// `WatchRoots`: the CA's roots, at once and after each change.
struct RootWatches: Sendable {
  private typealias Stream = WatchStream<WatchRootsResponse>

  let streams = OpenStreams()
  let backend: any Backend
  let tokens: TokenCheck

  func begin(_ call: PublicCall) throws(GRPCStatus) -> any GRPCCallHandler {
    let stream = try Stream(call, tokens: tokens, in: streams)
    tokens.check(call) { refusal in
      if let refusal { stream.end(refusal) } else { read(for: stream) }
    }
    return stream
  }

  /// The first read is apart from the others, because the caller is told why it fails.
  private func read(for stream: Stream) {
    var options = QueryOptions(in: .default)
    options.token = stream.call.token
    options.consistency = .stale
    backend.query(ConnectCARoots(), options, on: stream.call.loop) { result in
      switch result {
      case .failure(let error): stream.end(GRPCStatus(public: error, invalid: .unavailable))
      case .success(let answer) where answer.value.activeID.isEmpty:
        stream.end(GRPCStatus(.unavailable, "the CA has no root certificate yet; try again"))
      case .success(let answer):
        stream.offer(WatchRootsResponse(answer.value))
        follow(after: answer.index, for: stream)
      }
    }
  }

  private func follow(after index: UInt64, for stream: Stream) {
    let query = RepeatedQuery(
      ConnectCARoots(), in: .default, after: index, backend: backend, on: stream.call.loop, token: { stream.call.token }
    ) { answer, done in
      // A server that has lost its state has no roots until it has caught up.
      if !answer.value.activeID.isEmpty { stream.offer(WatchRootsResponse(answer.value)) }
      done(true)
    }
    stream.follow(query)
    query.start()
  }
}

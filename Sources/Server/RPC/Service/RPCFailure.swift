import Model
import ProconsulKernel

/// The error that the caller of an RPC receives.
struct RPCFailure: Error, Equatable {
  /// Consul's wording. Never ends in `EOF`, which callers take for a broken connection.
  var text: String
  /// Whether the session ends because the request was not understood.
  var endsSession = false
  var coded: CodedError?

  /// The maximum length of the error text, in bytes. Errors may quote the request, and callers reject oversized
  /// headers.
  private static let textBytesMax = 32 << 10

  init(_ text: String, endsSession: Bool = false) {
    let text = text.shortened(to: Self.textBytesMax)
    self.text = text.hasSuffix("EOF") ? text + "." : text
    self.endsSession = endsSession
  }

  init(_ error: ServerError) {
    self.init(error.description)
    coded = CodedError(error)
    if case .rateLimited = error { endsSession = true }
  }

  /// The failure of a call that this server has forwarded.
  init(forwarded error: RPCError) {
    self.init(error.description)
    if case .remote(let remote) = error { coded = remote.coded }
    // The reason may be any text, so the caller could not recognize it.
    if case .broken = error { coded = CodedError(.interrupted(RemoteError.hopPrefix + text)) }
  }

  /// The error as the caller interprets it.
  var meaning: ServerError { RemoteError(text, coded: coded).meaning }

  static func unknownService(_ method: String) -> RPCFailure {
    RPCFailure("rpc: can't find service \(method)", endsSession: true)
  }

  static func unknownMethod(_ method: String) -> RPCFailure {
    RPCFailure("rpc: can't find method \(method)", endsSession: true)
  }

  static func illFormed(_ method: String) -> RPCFailure {
    RPCFailure("rpc: service/method request ill-formed: \(method)", endsSession: true)
  }

  static func undecodable(_ error: any Error) -> RPCFailure {
    // The request was well-formed: the other calls of the session are not affected.
    if case MessagePackError.unknownField = error { return RPCFailure("\(error)") }
    return RPCFailure("codec.decoder: \(error)", endsSession: true)
  }
}

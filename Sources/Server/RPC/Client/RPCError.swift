package import Basics
import Model
import NIOCore
import ProconsulKernel
import ProconsulRPCFraming

/// Why an RPC failed.
package enum RPCError: Error, Sendable, Equatable, CustomStringConvertible {
  /// Connecting failed; the request was never sent.
  case connecting(ConnectionFailure)
  /// The connection broke during the call: the request may or may not have been executed.
  case broken(ConnectionFailure)
  /// No response in time. The request may or may not have been executed.
  case timeout
  /// The error returned by the other server.
  indirect case remote(RemoteError)
  /// The response could not be decoded, or the request is too large to be sent.
  case malformed(String)
  /// `limits.rpc_rate` is exceeded; nothing was sent.
  case rateLimited
  case shutDown

  /// The start of the error text for a call that was abandoned after its request had been sent.
  static let uncertainWrite = "the write may or may not have been applied"

  package var description: String {
    switch self {
    case .connecting(let reason): "rpc error getting client: failed to get conn: \(reason)"
    case .broken(let reason): "\(RemoteError.hopPrefix)\(reason)"
    case .malformed(let reason): RemoteError.hopPrefix + reason
    case .remote(let error): RemoteError.hopPrefix + error.text
    case .timeout: RemoteError.hopPrefix + "i/o deadline reached"
    case .rateLimited: MatchedPhrase.agentRateLimit
    case .shutDown: "rpc error getting client: failed to get conn: rpc: is shut down"
    }
  }
}

extension ServerError {
  init(_ error: RPCError) {
    self =
      switch error {
      case .remote(let error): error.meaning
      case .rateLimited: .tooManyCalls
      case .malformed: .rejected(error.description)
      case .connecting, .broken, .timeout, .shutDown: .interrupted(error.description)
      }
  }
}

extension Result where Success == ByteBuffer, Failure == RPCError {
  /// The reply in the body of a response.
  func decoded<Reply: FieldValue>(as type: Reply.Type) -> Result<Reply, RPCError> {
    flatMap { body in
      Result<Reply, MessagePackError> { () throws(MessagePackError) in try Reply(decoding: body) }
        .mapError { RPCError.malformed("\($0)") }
    }
  }
}

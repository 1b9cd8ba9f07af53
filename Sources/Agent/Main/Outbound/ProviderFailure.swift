import Basics
import ConsulClient
import NIOCore
import NIOHTTP1
import NIOPosix
import ProconsulDialing
import ProconsulSystem

/// Describes a failed provider request in Consul's words.
struct ProviderFailure {
  /// What was dialled: the service, or the proxy if there is one.
  private let place: String

  init(_ host: String, _ port: Int) { place = HostAndPort.join(host, port) }

  func describe(_ error: any Error) -> String {
    switch error {
    case let error as IOError: "dial tcp \(place): connect: \(errnoText(error.errnoCode))"
    case let error as NIOConnectionError:
      error.connectionErrors.first.map { describe($0.error) } ?? "dial tcp \(place): unreachable"
    case let error as LookupFailure: "dial tcp: \(error)"
    case ChannelError.connectTimeout: "dial tcp \(place): i/o timeout"
    case let error as ConnectionFailure: error.rawValue
    case HTTPParserError.invalidHeaderToken: "a header of the request or of the response has an invalid name or value"
    default: plainReason(of: error)
    }
  }
}

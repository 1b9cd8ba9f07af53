import ConsulClient
import ProconsulSystem
import Synchronization

/// The token from `/dev/stdin` or from a shell's `<(…)`. A pipe can be read only once, but a command may make several clients.
final class PipedToken: Sendable {
  private let token = Mutex<String?>(nil)

  /// Replaces such a token file with its content.
  func resolve(in configuration: inout ClientConfiguration) throws(ClientError) {
    guard let file = configuration.tokenFile, FileSystem.kind(of: file) == .other else { return }
    configuration.token = try token.withLock { [configuration] known throws(ClientError) in
      if known == nil { known = try configuration.resolvedToken() }
      return known
    }
    configuration.tokenFile = nil
  }
}

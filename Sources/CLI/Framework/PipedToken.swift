import ConsulClient
import ProconsulSystem
import Synchronization

/// Caches a token that is read from `/dev/stdin` or from a shell's `<(…)`. A pipe can be read only once, but a
/// command may create several clients.
final class PipedToken: Sendable {
  private let token = Mutex<String?>(nil)

  /// If the token file is a pipe, replaces it in the configuration with the token that it contains.
  func resolve(in configuration: inout ClientConfiguration) throws(ClientError) {
    guard let file = configuration.tokenFile, FileSystem.kind(of: file) == .other else { return }
    configuration.token = try token.withLock { [configuration] known throws(ClientError) in
      if known == nil { known = try configuration.resolvedToken() }
      return known
    }
    configuration.tokenFile = nil
  }
}

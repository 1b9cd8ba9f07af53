import Basics
import Model
import ProconsulAWS
import ProconsulCA
import ProconsulFiles
import ProconsulOutbound

/// The server's environment and network, from which it learns its identity in a cloud.
struct Machine: Sendable {
  let variables: [String: String]
  let transport: any ProviderTransport

  /// Nil if it is unset or empty.
  func variable(_ name: String) -> String? { variables[name].flatMap { $0.isEmpty ? nil : $0 } }

  /// Finds credentials and the region as the AWS tools do.
  func awsSigner() async throws -> AWSRequestSigner {
    let progress = try await offloaded {
      let sources = AWSCredentialSources(
        variables: variables, addresses: .standard(), now: WallClock.now()
      ) { path in
        try? TextFile.string(Files.read(path, limit: 1 << 20, waitsForPipes: false))
      }
      return sources.signer(region: sources.region)
    }
    let result = await withCheckedContinuation { continuation in
      progress.run(on: transport) { continuation.resume(returning: $0) }
    }
    return try result.mapError {
      CAProviderError(
        .denied, "this server has no credentials for AWS: \($0)",
        remedy: "give every server an IAM role, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
    }.get()
  }
}

extension ProviderTransport {
  func response(to request: OutboundRequest) async -> Result<OutboundResponse, OutboundFailure> {
    await withCheckedContinuation { continuation in
      perform(request) { continuation.resume(returning: $0) }
    }
  }
}

extension OutboundResponse {
  var text: String { String(decoding: body, as: UTF8.self) }
  /// Null if the body is not JSON.
  var json: Dynamic { (try? Dynamic(json: body)) ?? .null }
}

extension String {
  /// Somebody else's message as one short line.
  var excerpt: String {
    split(whereSeparator: \.isWhitespace).joined(separator: " ").prefix(300).description.printable()
  }
}

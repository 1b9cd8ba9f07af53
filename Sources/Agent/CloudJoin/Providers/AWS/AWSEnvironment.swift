import Model
import ProconsulAWS
import ProconsulOutbound
import Synchronization

/// What the machine tells about its place in AWS: the region, credentials and endpoints.
struct AWSEnvironment {
  private let lookup: Lookup
  private let sources: AWSCredentialSources

  init(_ lookup: Lookup) async throws {
    self.lookup = lookup
    let variables = lookup.host.variables
    // The chain reads files synchronously, before its first request. So it is begun until it has all that it asks for.
    var files: [String: String?] = [:]
    while true {
      let missing = MissingFiles()
      let attempt = AWSCredentialSources(variables: variables, addresses: .standard(), now: lookup.host.now) {
        [files] path in
        if files[path] == nil { missing.paths.withLock { $0.append(path) } }
        return files[path] ?? nil
      }
      _ = attempt.signer(region: "")
      let paths = missing.paths.withLock { $0 }
      if paths.isEmpty {
        sources = attempt
        return
      }
      for path in paths { files.updateValue(try? await lookup.text(ofFile: path), forKey: path) }
    }
  }

  private final class MissingFiles: Sendable {
    let paths = Mutex<[String]>([])
  }

  var endpoints: AWSEndpoints { sources.endpoints }

  // MARK: Region

  /// The region in which this task or instance runs. `AWS_REGION` and the profile come last, because Consul does not use them.
  func region() async throws -> String {
    let found: String
    do {
      found = try await regionInMetadata()
    } catch {
      guard !sources.region.isEmpty else { throw DiscoveryError("the region is unknown (\(error)): add region=") }
      found = sources.region
    }
    // It becomes part of a host name.
    guard found.isName(allowing: "-") else { throw DiscoveryError("this machine's region is invalid: add region=") }
    return found
  }

  private func regionInMetadata() async throws -> String {
    if let base = lookup.variable("ECS_CONTAINER_METADATA_URI_V4") {
      // arn:aws:ecs:REGION:ACCOUNT:task/…
      let name = try await lookup.metadataJSON(.get("\(base.withoutFinalSlash)/task"))["TaskARN"]?.string ?? ""
      guard let region = name.split(separator: ":", omittingEmptySubsequences: false).dropFirst(3).first else {
        throw DiscoveryError("the task's metadata has no TaskARN")
      }
      return String(region)
    }
    guard lookup.variable("AWS_EC2_METADATA_DISABLED")?.lowercased() != "true" else {
      throw DiscoveryError("AWS_EC2_METADATA_DISABLED is set")
    }
    let standard = AWSCredentialSources.Addresses.standard().instance
    let base = (lookup.variable("AWS_EC2_METADATA_SERVICE_ENDPOINT") ?? standard).withoutFinalSlash
    var request = OutboundRequest(.put, "\(base)/latest/api/token")
    request.headers = [("X-aws-ec2-metadata-token-ttl-seconds", "60")]
    let token = String(decoding: try await lookup.metadata(request), as: UTF8.self).trimmed
    let document = try await lookup.metadataJSON(
      .get("\(base)/latest/dynamic/instance-identity/document", headers: [("X-aws-ec2-metadata-token", token)]))
    guard let region = document["region"]?.text else { throw DiscoveryError("the identity document has no region") }
    return region
  }

  // MARK: Credentials

  /// Runs the credential chain of the AWS tools.
  func signer(region: String) async throws -> AWSRequestSigner {
    var progress = sources.signer(region: region)
    while true {
      try Task.checkCancellation()
      switch progress {
      case .done(let signer): return signer
      case .failed(let error): throw error
      case .ask(let request, let resume):
        rememberSecrets(of: request)
        do throws(OutboundFailure) {
          progress = resume(.success(try await lookup.host.send(request)))
        } catch {
          progress = resume(.failure(error))
        }
      }
    }
  }

  private func rememberSecrets(of request: OutboundRequest) {
    let form = FormEncoding.decode(String(decoding: request.body, as: UTF8.self))
    for (name, value) in request.headers + form where name == "Authorization" || Redaction.isSecret(name: name) {
      lookup.use(Secret(value))
    }
  }
}

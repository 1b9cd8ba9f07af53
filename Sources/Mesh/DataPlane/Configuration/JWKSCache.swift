import Logging
package import Model
import ProconsulJWT
import ProconsulSystem
import Synchronization

/// Where and how to download a JSON Web Key Set.
package struct KeySetRequest: Sendable, Equatable {
  package var url: String
  /// Nil leaves it to the fetcher.
  package var timeout: GoDuration?
  /// The CA certificates to trust, in PEM format; nil for the system's.
  package var trustedCAs: String?
}

/// Sends a GET request, and returns the status and body of the response.
package typealias KeySetFetcher = @Sendable (KeySetRequest) async throws -> (status: Int, body: [UInt8])

/// The signing keys of JWT providers, refreshed in the background. A provider's tokens are invalid until its keys are known.
final class JWKSCache: Sendable {
  private struct Entry {
    let source: JSONWebKeySet
    let refresher: Task<Void, any Error>
    var keys: KeySet?
  }

  private let entries = Mutex<[String: Entry]>([:])
  private let fetch: KeySetFetcher
  private let logger: Logger

  init(fetch: @escaping KeySetFetcher, logger: Logger) {
    self.fetch = fetch
    self.logger = logger
  }

  func keys(of provider: String) -> KeySet? { entries.withLock { $0[provider]?.keys } }

  /// Keeps the keys of these providers current, and forgets all others.
  func update(_ providers: [JWTProvider]) {
    entries.withLock { entries in
      for (name, entry) in entries {
        let isWanted = providers.contains { $0.name == name && $0.jsonWebKeySet == entry.source }
        if !isWanted { entries.removeValue(forKey: name)?.refresher.cancel() }
      }
      for provider in providers where entries[provider.name] == nil {
        guard let source = provider.jsonWebKeySet else { continue }
        let refresher = Task { try await refresh(provider.name, from: source) }
        entries[provider.name] = Entry(source: source, refresher: refresher, keys: try? source.local.map(Self.load))
      }
    }
  }

  /// Waits up to two seconds for keys that are being fetched for the first time.
  func waitForInitialFetch() async {
    for _ in 0..<100 {
      let isComplete = entries.withLock { $0.values.allSatisfy { $0.keys != nil } }
      if isComplete { return }
      try? await Task.sleep(for: .milliseconds(20))
    }
  }

  private func refresh(_ name: String, from source: JSONWebKeySet) async throws {
    let cacheDuration = source.remote?.cacheDuration ?? .zero
    while true {
      var delay: GoDuration = cacheDuration > .zero ? max(cacheDuration, .seconds(1)) : .minutes(5)
      do {
        let keys = try await load(source)
        entries.withLock { entries in
          if entries[name]?.source == source { entries[name]?.keys = keys }
        }
      } catch {
        logger.error("cannot get the keys of a JWT provider", metadata: ["provider": "\(name)", "error": "\(error)"])
        delay = .seconds(5)
      }
      try await Task.sleep(for: delay.duration)
    }
  }

  private func load(_ source: JSONWebKeySet) async throws -> KeySet {
    guard let remote = source.remote else { return try Self.load(source.local ?? LocalJWKS()) }
    let response = try await fetch(KeySetRequest(remote))
    guard response.status == 200 else { throw ProxyError("\(remote.uri) returned status \(response.status)") }
    return try KeySet(json: response.body, allowsSecrets: true)
  }

  private static func load(_ local: LocalJWKS) throws -> KeySet {
    if local.filename.isEmpty { return try KeySet(json: Base64.decode(local.jwks).get(), allowsSecrets: true) }
    return try KeySet(json: Array(contents(of: local.filename).utf8), allowsSecrets: true)
  }
}

extension KeySetRequest {
  /// Reads the file of trusted CAs, if there is one.
  init(_ remote: RemoteJWKS) throws {
    self.init(url: remote.uri)
    if remote.requestTimeoutMs > 0 { timeout = .milliseconds(min(remote.requestTimeoutMs, 600_000)) }
    guard let trusted = remote.jwksCluster?.tlsCertificates?.trustedCA else { return }
    let fromEnvironment = CurrentProcess.variable(trusted.environmentVariable) ?? ""
    let inline = trusted.inlineString + String(decoding: trusted.inlineBytes.bytes, as: UTF8.self)
    trustedCAs = try contents(of: trusted.filename) + fromEnvironment + inline
  }
}

import Glibc
import Logging
import Model
import ProconsulAuthentication
import Synchronization

/// The keys of those who sign callers' tokens, kept current. Until a provider's are known, its tokens count as invalid.
final class ProviderKeys: Sendable {
  private struct Entry {
    let source: JSONWebKeySet
    let refresher: Task<Void, any Error>
    var keys: KeySet?
  }

  private let entries = Mutex<[String: Entry]>([:])

  func keys(of provider: String) -> KeySet? { entries.withLock { $0[provider]?.keys } }

  func follow(_ providers: [JWTProvider], through transport: any ProviderTransport, _ logger: Logger) {
    entries.withLock { entries in
      for (name, entry) in entries
      where !providers.contains(where: { $0.name == name && $0.jsonWebKeySet == entry.source }) {
        entries.removeValue(forKey: name)?.refresher.cancel()
      }
      for provider in providers where entries[provider.name] == nil {
        guard let source = provider.jsonWebKeySet else { continue }
        let refresher = Task { try await refresh(provider.name, source, transport, logger) }
        entries[provider.name] = Entry(source: source, refresher: refresher, keys: try? source.local.map(Self.keys))
      }
    }
  }

  /// Waits a moment for keys that are being fetched for the first time.
  func settle() async {
    for _ in 0..<100 where entries.withLock({ $0.values.contains { $0.keys == nil } }) {
      try? await Task.sleep(for: .milliseconds(20))
    }
  }

  private func refresh(_ name: String, _ source: JSONWebKeySet, _ transport: any ProviderTransport, _ logger: Logger)
    async throws
  {
    while true {
      var pause = source.remote?.cacheDuration ?? .zero
      do {
        let keys =
          if let remote = source.remote { try await Self.keys(remote, transport) } else {
            try Self.keys(source.local ?? LocalJWKS())
          }
        entries.withLock { if $0[name]?.source == source { $0[name]?.keys = keys } }
      } catch {
        logger.error("cannot get the keys of a JWT provider", metadata: ["provider": "\(name)", "error": "\(error)"])
        pause = .seconds(5)
      }
      try await Task.sleep(for: (pause > .zero ? max(pause, .seconds(1)) : .minutes(5)).duration)
    }
  }

  private static func keys(_ local: LocalJWKS) throws -> KeySet {
    try KeySet(
      json: local.filename.isEmpty ? Base64.decode(local.jwks).get() : Array(contents(of: local.filename).utf8))
  }

  private static func keys(_ remote: RemoteJWKS, _ transport: any ProviderTransport) async throws -> KeySet {
    var request = OutboundRequest(.get, remote.uri)
    if remote.requestTimeoutMs > 0 { request.patience = .milliseconds(min(remote.requestTimeoutMs, 600_000)) }
    if let trusted = remote.jwksCluster?.tlsCertificates?.trustedCA {
      let variable = getenv(trusted.environmentVariable).map { String(cString: $0) } ?? ""
      let inline = trusted.inlineString + String(decoding: trusted.inlineBytes.bytes, as: UTF8.self)
      request.trust = .authorities(try contents(of: trusted.filename) + variable + inline)
    }
    let response = try await withCheckedContinuation { answer in
      transport.perform(request) { answer.resume(returning: $0) }
    }.get()
    guard response.status == 200 else { throw ProxyError("\(remote.uri) answered \(response.status)") }
    return try KeySet(json: response.body)
  }
}

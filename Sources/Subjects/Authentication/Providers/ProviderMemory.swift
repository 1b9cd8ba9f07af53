import Model
import ProconsulJWT
import ProconsulOutbound
import Synchronization

/// Caches a provider's keys and metadata between logins. If no cached key matches a signature, the keys are fetched again, but
/// at most every few seconds, so that forged tokens do not cause requests to the provider.
package final class ProviderMemory: Sendable {
  private struct Kept {
    var keys: KeySet?
    var keysURL = ""
    var keysTime = Timestamp()
    var provider: OIDCProvider?
    var providerTime = Timestamp()
  }

  /// Minimum seconds between fetches of the keys after unmatched signatures.
  private static let pause: Int64 = 5
  /// Seconds for which keys and metadata are cached. A revoked key is trusted no longer than that.
  private static let lifetime: Int64 = 300

  private let kept = Mutex(Kept())

  package init() {}

  func provider(_ url: String, trust: OutboundRoute.Trust, now: Timestamp) -> LoginFlow<OIDCProvider> {
    let known = kept.withLock { kept in
      kept.provider.flatMap { kept.providerTime.isWithin(Self.lifetime, of: now) ? $0 : nil }
    }
    if let known { return .done(known) }
    return OIDCProvider.discover(url, trust: trust).map { [self] provider in
      kept.withLock {
        $0.provider = provider
        $0.providerTime = now
      }
      return provider
    }
  }

  /// Succeeds if one of the keys at the URL matches the token's signature.
  func verify(
    _ token: SignedToken, url: String, trust: OutboundRoute.Trust, now: Timestamp
  ) -> LoginFlow<Void> {
    let known = kept.withLock { kept in
      kept.keysURL == url && kept.keysTime.isWithin(Self.lifetime, of: now) ? (kept.keys, kept.keysTime) : nil
    }
    if let (keys, time) = known, let keys {
      if keys.verifies(token) { return .done(()) }
      if time.isWithin(Self.pause, of: now) { return .failed(.signature(doing: JWTMethod.badSignature)) }
    }
    return KeySet.fetch(url, trust: trust).then { [self] (keys) throws(AuthenticationError) in
      kept.withLock {
        $0.keys = keys
        $0.keysURL = url
        $0.keysTime = now
      }
      guard keys.verifies(token) else { throw .signature(doing: JWTMethod.badSignature) }
      return .done(())
    }
  }
}

extension Timestamp {
  /// Whether this time is at most `seconds` before `now`.
  func isWithin(_ limit: Int64, of now: Timestamp) -> Bool {
    let (age, overflow) = now.seconds.subtractingReportingOverflow(seconds)
    return !overflow && age >= 0 && age < limit
  }
}

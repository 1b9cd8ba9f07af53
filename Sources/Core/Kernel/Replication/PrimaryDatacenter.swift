import Basics
import Model
import ProconsulAuthorization
import ProconsulStore

/// A secondary datacenter's settings for the primary, from which it replicates config entries and ACLs.
package struct PrimaryDatacenter: Sendable {
  package var name: String
  /// Whether global tokens are replicated too (`acl.enable_token_replication`). They then keep working while the
  /// primary is unreachable, and local tokens are allowed.
  package var replicatesTokens = false
  /// The token for requests to the primary (`acl.tokens.replication`).
  package var replicationToken = Secret()
  /// How long a token resolved by the primary is cached.
  package var tokenTTL = GoDuration.seconds(30)
  /// What such tokens may do while the primary is unreachable.
  package var downPolicy = DownPolicy.extendCache
  package var pace = ReplicationPace()

  package init(_ name: String) { self.name = name }
}

/// How often the primary is asked for changes.
package struct ReplicationPace: Sendable {
  /// Between two rounds: what changes more often than that arrives together.
  package var pause = GoDuration.seconds(1)
  /// After the first failure; doubles with each further one, to at most `longestRetry`.
  package var retry = GoDuration.seconds(1)
  package var longestRetry = GoDuration.minutes(1)

  package init() {}

  /// The pause after so many failures in a row.
  package func pause(afterFailures count: Int) -> GoDuration {
    if count == 0 { return pause }
    let backoff = Backoff(from: .nanoseconds(retry.nanoseconds), upTo: .nanoseconds(longestRetry.nanoseconds))
    return GoDuration(backoff.delay(after: count))
  }
}

/// Determines whether a secondary datacenter forwards an ACL request to the primary.
package struct ForwardingContext: Sendable {
  /// Logins create local tokens.
  package static let needsTokenReplication = ServerError.featureUnavailable(
    "Token replication is required for auth methods to function")

  package var allowsLocalTokens: Bool
  package var state: StateSnapshot
  /// The token of the query; empty for the anonymous one, and for writes.
  package var token = ""
}

import Basics
import Model
import ProconsulAuthorization
import ProconsulStore

/// What the configuration of a secondary datacenter says of the one that its config entries and its access control come from.
package struct PrimaryDatacenter: Sendable {
  package var name: String
  /// Whether global tokens are kept here too (`acl.enable_token_replication`): then tokens work while the primary is away,
  /// and there can be tokens of this datacenter alone.
  package var replicatesTokens = false
  /// With what the primary is asked (`acl.tokens.replication`).
  package var replicationToken = Secret()
  /// Until the primary is asked again what a token may do that is not kept here.
  package var tokenTTL = GoDuration.seconds(30)
  /// What such tokens may do while the primary cannot be asked.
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

/// What decides where a request of access control belongs, in a secondary datacenter.
package struct ForwardingContext: Sendable {
  /// Logins make tokens of one datacenter alone.
  package static let needsTokenReplication = ServerError.invalid(
    "Token replication is required for auth methods to function")

  package var allowsLocalTokens: Bool
  package var state: StateSnapshot

  package init(allowsLocalTokens: Bool, state: StateSnapshot) {
    self.allowsLocalTokens = allowsLocalTokens
    self.state = state
  }
}

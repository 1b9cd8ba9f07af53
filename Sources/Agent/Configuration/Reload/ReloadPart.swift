/// The components of a running agent that apply a reloaded configuration.
///
/// Every reloadable option names its component (`Setting.reload`). `RuntimeConfiguration.take` defines what it takes,
/// `Agent+Reload` how it is applied; both must handle every case.
package enum ReloadPart: String, Sendable, CaseIterable {
  /// The agent's node in the catalog.
  case node
  /// The agent's own tokens.
  case tokens
  /// Certificates, CAs and verification.
  case tls
  case logging
  case telemetry
  case dns
  /// Settings for all requests of the HTTP API.
  case http
  /// How check results are handled.
  case checks
  /// The agent's cache.
  case cache
  /// The options for the last good answers, which a client agent serves during a server outage.
  case lastGoodAnswers
  /// RPCs between agents and servers.
  case calls
  /// The request limits of a server.
  case requestLimits
  /// How proxies get their configuration.
  case proxies
  /// Raft snapshots and log truncation.
  case snapshots
  /// The options that subjects declare.
  case subjects
  case configEntries
  /// Services and checks.
  case definitions
  case watches
}

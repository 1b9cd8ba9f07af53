import Model

/// What the membership core has done since its start, for metrics.
struct SwimTally: Sendable, Equatable {
  /// Messages that changed what is known of a node.
  var alive = 0
  var suspect = 0
  var dead = 0
  var gossipRounds = 0
  var probes = 0
  var lastProbe = GoDuration.zero
  /// Probes that got more time because this node doubts its own health.
  var degradedProbes = 0
  /// Suspicions that timed out before enough other nodes had confirmed them.
  var unconfirmedDeaths = 0
}

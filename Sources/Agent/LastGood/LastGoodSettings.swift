package import Model
package import ProconsulKernel

/// # Last good answers
///
/// What a client agent last learned from the servers, for the time when none answers (docs/operating/servers-down.md).
///
///     HTTP, DNS, proxies ──▶ GuardedRead ──▶ servers ──answer──▶ AnswerKeeper ──▶ AnswerTable ──▶ AnswerFile
///                                └──no server answers──▶ AnswerKeeper, corrected by FirstHand
///
/// `Reachability` decides when the servers count as away, and when they are probed.
package struct LastGoodSettings: Sendable {
  /// Older answers are dropped.
  package var ageMax = GoDuration.hours(72)
  /// Of the encoded answers, in bytes.
  package var sizeMax = 32 << 20
  /// Kept whether anybody asks for them or not.
  package var services: [String] = []
  /// The default namespace of the agent's partition.
  package var partition = Scope.default
  /// Nil without ACLs.
  package var downPolicy: DownPolicy?
  /// Answers from a file with another scope are not used: the same token might see less now.
  package var scope = ""
  /// Nil keeps the answers in memory only.
  package var path: String?

  package init() {}
}

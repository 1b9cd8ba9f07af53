package import Model
package import ProconsulKernel

/// # Last good answers
///
/// What the cache of a client agent needs for the time when no server answers (docs/operating/servers-down.md).
///
///     AgentCache ──▶ AnswerKeeper ──▶ AnswerArchive ──▶ AnswerWriter ──▶ AnswerFile
///                         └──▶ Reachability: whether a server of the agent's own cluster answers
package struct LastGoodSettings: Sendable {
  package var isEnabled = true
  package var servesDefaultReads = true
  /// Older answers are dropped.
  package var ageMax = GoDuration.hours(72)
  /// Of the encoded answers, in bytes.
  package var sizeMax = 32 << 20
  /// Kept whether anybody asks for them or not.
  package var services: [ServiceName] = []
  /// The keys under these prefixes are kept on disk, and for reads in the default mode.
  package var keyPrefixes: [String] = []
  /// The default namespace of the agent's partition.
  package var partition = Scope.default
  /// Nil without ACLs.
  package var downPolicy: DownPolicy?
  /// Answers from a file with another scope are not used: the same token might see less now.
  package var scope = ""
  /// Nil without a data directory.
  package var path: String?
  package var persists = true

  package init() {}

  func lists(key: String) -> Bool { keyPrefixes.contains { key.wireBytes.starts(with: $0.wireBytes) } }

  func fallback(for category: AnswerCategory, _ options: QueryOptions) -> ReadFallback? {
    let isStale = options.consistency == .stale || options.cache != nil
    guard isEnabled else { return nil }
    switch category {
    case .discovery: break
    case .keys(let key): guard options.consistency == .stale || lists(key: key) else { return nil }
    // With the other policies, the agent's own permission checks do not rely on what it knew.
    case .ownToken: guard downPolicy == .extendCache || downPolicy == .asyncCache else { return nil }
    }
    if options.consistency == .consistent { return .never }
    return isStale ? .whenInterrupted : options.acceptsLastGood && servesDefaultReads ? .inOutage : .never
  }
}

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
  /// The maximum age of an answer. Older answers are dropped.
  package var ageMax = GoDuration.hours(72)
  /// The maximum total size of the encoded answers, in bytes.
  package var sizeMax = 32 << 20
  /// The services whose answers are kept even if no client queries them.
  package var services: [ServiceName] = []
  /// Keys under these prefixes are kept on disk, and are also served to reads in the default consistency mode.
  package var keyPrefixes: [String] = []
  /// The default namespace of the agent's partition.
  package var partition = Scope.default
  /// Nil without ACLs.
  package var downPolicy: DownPolicy?
  /// Identifies the settings under which the answers were read. A file with another scope is not used, because the same
  /// token might now be allowed to see less.
  package var scope = ""
  /// The path of the file; nil if the agent has no data directory.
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
    // With the other down policies, the agent's own permission checks do not rely on cached tokens.
    case .ownToken: guard downPolicy == .extendCache || downPolicy == .asyncCache else { return nil }
    }
    if options.consistency == .consistent { return .never }
    return isStale ? .whenInterrupted : options.acceptsLastGood && servesDefaultReads ? .inOutage : .never
  }
}

import Model

/// The options that every read request carries (wire/rpc.md, section 7.2).
package struct RPCQueryOptions: Record {
  package var token = ""
  /// A filter expression for the elements of the result.
  package var filter = ""
  /// Block until the result's index exceeds this.
  package var minIndex: UInt64 = 0
  /// The maximum wait.
  package var maxTime = GoDuration.zero
  package var allowStale = false
  package var requireConsistent = false
  /// This field and the next three control the agent's cache; servers ignore them.
  package var useCache = false
  /// Enforced by the caller, which rejects older results.
  package var maxStale = GoDuration.zero
  package var maxAge = GoDuration.zero
  package var mustRevalidate = false
  package var staleIfError = GoDuration.zero
  package var allowNotModified = false
  /// Asks for the digest of the result. This field and those below are sent to Proconsul's servers only.
  package var wantsDigest = false
  /// The digest of the result that the caller holds. If that is still the result, the response has only metadata.
  package var heldDigest = Bytes()
  /// Asks for `ReadPosition.accessIndex`.
  package var wantsAccessIndex = false
  /// The access index of the result that the caller holds. If the token's permissions have changed since then, the
  /// query does not block.
  package var heldAccessIndex: UInt64 = 0
  /// Whether the caller understands namespaces in the result.
  package var knowsNamespaces = false

  package init() {}

  package static let schema = Schema<RPCQueryOptions>("structs.QueryOptions") {
    $0.field("Token", \.token)
    $0.field("Filter", \.filter)
    $0.field("MinQueryIndex", \.minIndex)
    $0.field("MaxQueryTime", \.maxTime)
    $0.field("AllowStale", \.allowStale)
    $0.field("RequireConsistent", \.requireConsistent)
    $0.field("UseCache", \.useCache)
    $0.field("MaxStaleDuration", \.maxStale)
    $0.field("MaxAge", \.maxAge)
    $0.field("MustRevalidate", \.mustRevalidate)
    $0.field("StaleIfError", \.staleIfError)
    $0.field("AllowNotModifiedResponse", \.allowNotModified)
    $0.field("WantsDigest", \.wantsDigest, [.onlyOnWire, .omitEmptyOnWire])
    $0.field("HeldDigest", \.heldDigest, [.onlyOnWire, .omitEmptyOnWire])
    $0.field("WantsAccessIndex", \.wantsAccessIndex, [.onlyOnWire, .omitEmptyOnWire])
    $0.field("HeldAccessIndex", \.heldAccessIndex, [.onlyOnWire, .omitEmptyOnWire])
    $0.field("KnowsNamespaces", \.knowsNamespaces, [.onlyOnWire, .omitEmptyOnWire])
  }
}

/// The query metadata of a response (wire/rpc.md, section 7.3).
package struct RPCQueryMeta: Record {
  package var index: UInt64 = 0
  /// Time since the responding server's last contact with the leader.
  package var lastContact = GoDuration.zero
  package var knownLeader = false
  /// Never set by servers.
  package var consistencyLevel = ""
  package var notModified = false
  /// 0: a blocking query.
  package var backend = 0
  package var isFiltered = false
  /// Identifies the result, if the request asked for that.
  package var digest = Bytes()
  /// `ReadPosition.accessIndex`, if the request asked for it.
  package var accessIndex: UInt64 = 0

  package init() {}

  package static let schema = Schema<RPCQueryMeta>("structs.QueryMeta") {
    $0.field("Index", \.index)
    $0.field("LastContact", \.lastContact)
    $0.field("KnownLeader", \.knownLeader)
    $0.field("ConsistencyLevel", \.consistencyLevel)
    $0.field("NotModified", \.notModified)
    $0.field("Backend", \.backend)
    $0.field("ResultsFilteredByACLs", \.isFiltered)
    $0.field("Digest", \.digest, [.onlyOnWire, .omitEmptyOnWire])
    $0.field("AccessIndex", \.accessIndex, [.onlyOnWire, .omitEmptyOnWire])
  }
}

extension RPCQueryOptions {
  package init(_ options: QueryOptions) {
    self.init()
    token = options.token
    minIndex = options.minIndex
    maxTime = options.maxTime
    maxStale = options.maxStale
    allowStale = options.consistency == .stale
    requireConsistent = options.consistency == .consistent
  }

  /// Converts to the options that `Backend` takes.
  package func queryOptions(in scope: Scope, datacenter: String) -> QueryOptions {
    var options = QueryOptions(in: scope)
    options.datacenter = datacenter
    options.token = token
    options.minIndex = minIndex
    options.heldAccessIndex = wantsAccessIndex ? heldAccessIndex : nil
    options.maxTime = maxTime
    options.maxStale = maxStale
    options.consistency = requireConsistent ? .consistent : allowStale ? .stale : .leaseBased
    return options
  }
}

extension RPCQueryMeta {
  package init<Reply>(_ answer: Answer<Reply>) {
    self.init()
    // Results that never block have no index.
    index = answer.index == .max ? 1 : answer.index
    lastContact = GoDuration(nanoseconds: Int64(clamping: answer.lastContactMilliseconds.multipliedClamping(1_000_000)))
    knownLeader = answer.knownLeader
    isFiltered = answer.isFiltered
    accessIndex = answer.accessIndex
  }
}

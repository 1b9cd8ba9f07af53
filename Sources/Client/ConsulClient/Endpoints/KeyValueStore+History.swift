public import Model

/// A change of one key.
public struct KVChange: Sendable, Equatable {
  /// All changes of a transaction share it.
  public var index: UInt64
  public var key: String
  /// The key afterwards; nil if it was deleted.
  public var pair: KVPair?
  /// Whether the value of `pair` was removed from the history. A later change of the key follows.
  public var isPurged: Bool
  /// The accessor ID of the token that purged the value; nil without ACLs.
  public var purgedBy: String?
  /// On the leader's clock; nil for a version that is older than the history.
  public var time: Timestamp?
  /// Of the writer's token; nil without ACLs, and for what the servers did by themselves.
  public var accessorID: String?
  /// `session`, `ttl` or `rollback`; nil for an ordinary write.
  public var cause: String?
  /// As the API has shown it.
  package var json: Dynamic

  init(_ json: Dynamic) throws(ClientError) {
    let entry = try KVPair(json)
    index = try json.number("Index")
    key = entry.key
    pair = try json.text("Operation") == "delete" ? nil : entry
    isPurged = try json.flag("Purged")
    purgedBy = json["PurgedBy"]?.string
    time = try json["Time"]?.read("Time")
    accessorID = json["AccessorID"]?.string
    cause = json["Cause"]?.string
    self.json = json
  }
}

/// The keys that a rollback has changed.
public struct KVRollbackResult: Sendable, Equatable {
  public var restored: [String]
  public var deleted: [String]
  /// The keys under the prefix that differ but were left unchanged, because a session holds them, they have a TTL, or
  /// they were purged.
  public var skipped: [String]
}

/// Changes, earlier versions and pages of keys. Servers of Consul have none of these. All throw `HistoryGone` for an index that
/// is too old.
extension KeyValueStore {
  /// Returns the changes under a prefix after `index`, oldest first. Blocks until there is a change or the `waitTime`
  /// of the options has passed.
  ///
  /// - Parameter history: the `history` of the page that `index` comes from.
  public func nextChanges(
    prefix: String, after index: UInt64, history: String? = nil, limit: Int? = nil,
    _ options: QueryOptions = QueryOptions()
  ) async throws -> KVPage<KVChange> {
    try await client.changes(
      at: request("GET", prefix, options.waiting(after: index), route: "kv-changes"), index, history, limit
    ) {
      try KVChange($0)
    }
  }

  /// The versions of a key, or with `recurse` the changes under a prefix, newest first.
  ///
  /// - Parameter index: that of the last element of the previous page.
  public func history(
    _ key: String, recurse: Bool = false, before index: UInt64? = nil, limit: Int? = nil,
    _ options: QueryOptions = QueryOptions()
  ) async throws -> KVPage<KVChange> {
    var request = request("GET", key, options, route: "kv-history")
    if recurse { request.add("recurse") }
    if let index { request.add("before", String(index)) }
    return try await client.page(request, limit: limit) { try KVChange($0) }
  }

  /// A key as it was at an index; nil if it did not exist.
  public func get(_ key: String, at index: UInt64, _ options: QueryOptions = QueryOptions()) async throws -> KVPair? {
    var request = request("GET", key, options, route: "kv-history")
    request.add("at", String(index))
    let response = try await client.performUnlessGone(request, orStatus: 404)
    // An agent without this route answers 404, too, but without an index.
    if response.status == 404, response.metadata.index == 0 {
      throw ClientError.unexpectedStatus(code: 404, body: response.text)
    }
    return response.status == 404 ? nil : try response.list().first.map { try KVPair($0) }
  }

  /// One page of the keys under a prefix. For the next one, pass its index and its last key.
  ///
  /// - Parameter index: nil for the current keys.
  public func page(
    prefix: String, at index: UInt64? = nil, after key: String? = nil, limit: Int? = nil,
    _ options: QueryOptions = QueryOptions()
  ) async throws -> KVPage<KVPair> {
    var request = request("GET", prefix, options, route: "kv-list")
    if let index { request.add("at", String(index)) }
    if let key { request.add("after", key) }
    return try await client.page(request, limit: limit) { try KVPair($0) }
  }

  /// All keys under a prefix at one index, read page by page. `changes(prefix:after:)` goes on from that index.
  ///
  /// - Parameter index: nil for the current keys.
  public func snapshot(
    prefix: String, at index: UInt64? = nil, _ options: QueryOptions = QueryOptions()
  ) async throws -> (pairs: [KVPair], index: UInt64) {
    var last = try await page(prefix: prefix, at: index, options)
    var pairs = last.elements
    while last.hasMore {
      let history = last.history
      last = try await page(prefix: prefix, at: last.index, after: pairs.last?.key, options)
      if let history, let new = last.history, new != history {
        throw HistoryGone(oldestIndex: 0, description: "the cluster was restored between two pages")
      }
      pairs += last.elements
    }
    return (pairs, last.index)
  }

  /// Gives a key, or with `recurse` all under a prefix, the values and flags of an earlier index, in one transaction.
  ///
  /// - Parameter unchangedSince: nothing is changed if one of the keys has changed after this index.
  /// - Throws: `ClientError.unexpectedStatus` with 409 for such a change.
  @discardableResult
  public func rollBack(
    _ key: String, recurse: Bool = false, to index: UInt64, unchangedSince: UInt64? = nil, dryRun: Bool = false,
    skippingPurged: Bool = false,
    _ options: QueryOptions = QueryOptions()
  ) async throws -> KVRollbackResult {
    var request = request("PUT", key, options, unchangedSince.map { .index($0) } ?? .none, route: "kv-rollback")
    request.add("to", String(index))
    if recurse { request.add("recurse") }
    if skippingPurged { request.add("skip-purged") }
    if dryRun { request.add("dry-run") }
    let json = try await client.performUnlessGone(request).json()
    return KVRollbackResult(
      restored: try json.texts("Restored"), deleted: try json.texts("Deleted"), skipped: try json.texts("Skipped"))
  }

  /// Removes the former values of a key from the history of every server. With `recurse`, does so for all keys under a
  /// prefix.
  ///
  /// - Returns: false if the key does not exist and the history has no change to it.
  @discardableResult
  public func purgeHistory(_ key: String, recurse: Bool = false, _ options: QueryOptions = QueryOptions()) async throws
    -> Bool
  {
    var request = request("DELETE", key, options, route: "kv-history")
    if recurse { request.add("recurse") }
    return try await client.perform(request).json().bool != false
  }

}

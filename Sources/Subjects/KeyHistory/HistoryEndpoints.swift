import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// Changes, earlier versions and pages of keys. They have paths of their own, because Consul ignores unknown parameters.
extension Endpoints {
  static let keyHistory: [Endpoint] = [
    Endpoint(
      "/v1/kv-changes/", [],
      Route(
        .get, .servers(KeyHistoryRoutes.listPermission), in: .namespace, KeyHistoryRoutes.changes,
        doc: .init(
          "Lists the changes under a prefix after `index`, oldest first.", suffix: ":prefix", needs: "key:read",
          parameters: ["history", "limit"], isAddition: true))),
    Endpoint(
      "/v1/kv-history/", [],
      Route(
        .get, .servers(KeyHistoryRoutes.readPermission), in: .namespace, KeyHistoryRoutes.versions,
        doc: .init(
          "Lists the versions of a key, newest first. With `at`, reads the version at that index.", suffix: ":key",
          needs: "key:read",
          parameters: ["at", "raw", "recurse", "before", "after", "limit", "history", "skip-purged"], isAddition: true)),
      Route(
        .delete, .servers(KV.deletePermission), in: .namespace, KeyHistoryRoutes.purge,
        doc: .init(
          "Removes the former values of a key from the history.", suffix: ":key", needs: "key:write",
          parameters: ["recurse"], isAddition: true))),
    Endpoint(
      "/v1/kv-rollback/", [],
      Route(
        .put, .servers { _, request in .keyWrite(request.suffix) }, in: .namespace, KeyHistoryRoutes.rollBack,
        doc: .init(
          "Rolls a key, or all keys under a prefix, back to an earlier index.", suffix: ":key", needs: "key:write",
          parameters: ["to", "recurse", "cas", "dry-run", "skip-purged"], isAddition: true))),
    Endpoint(
      "/v1/kv-list/", [],
      Route(
        .get, .servers(KeyHistoryRoutes.listPermission), in: .namespace, KeyHistoryRoutes.list,
        doc: .init(
          "Lists one page of the keys under a prefix.", suffix: ":prefix", needs: "key:read",
          parameters: ["limit", "after", "at", "keys", "separator", "history", "skip-purged"], isAddition: true))),
  ]
}

private enum KeyHistoryRoutes {
  static func listPermission(_ api: API, _ request: borrowing Request) -> Permission? {
    KeySelection(request.suffix, isPrefix: true).permission(listsByPolicy: api.settings.enableKeyListPolicy)
  }

  static func readPermission(_ api: API, _ request: borrowing Request) -> Permission? {
    request.query.has("recurse") ? listPermission(api, request) : .keyRead(request.suffix)
  }

  static func changes(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var query = KVListChanges()
    query.prefix = request.suffix
    query.cursor = try request.feedCursor()
    // The server checks the history ID, since only it knows whether it is behind the reader.
    exchange.readPage(query, of: "", request.readOptions(exchange)) { head, page in
      exchange.list(head, page.changes) { $1.encodeAnswer(&$0) }
    }
  }

  static func versions(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let keys = try request.selectedKeys()
    if let index = try request.index("at") {
      return keys.isPrefix ? try list(api, &request, exchange) : version(of: keys, at: index, request, exchange)
    }
    let query = KVListVersions(keys, before: try request.index("before") ?? .max, count: try request.pageCount())
    exchange.readPage(query, of: request.historyID, request.readOptions(exchange)) { head, page in
      exchange.list(head, page.changes) { $1.encodeAnswer(&$0) }
    }
  }

  /// Answers as `/v1/kv/` did at the index.
  private static func version(
    of key: KeySelection, at index: UInt64, _ request: borrowing Request, _ exchange: Exchange
  ) {
    let isRaw = request.query.has("raw")
    exchange.readPage(KVListPage(key, at: index), of: request.historyID, request.readOptions(exchange)) { head, page in
      guard let entry = page.entries.first else {
        return exchange.empty(ResponseHead(.notFound, .none, meta: head.meta))
      }
      KV.send(entry, isRaw: isRaw, head, exchange)
    }
  }

  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var query = KVListPage(KeySelection(request.suffix, isPrefix: true), at: try request.index("at"))
    query.after = request.query["after"]
    query.count = try request.pageCount()
    query.skipsPurged = request.query.has("skip-purged")
    query.isNamesOnly = request.query.has("keys")
    query.separator = request.query["separator"] ?? ""
    if !query.isNamesOnly, !query.separator.isEmpty { throw .badRequest("?separator shortens names; add ?keys") }
    if request.query.has("index") { throw .badRequest("Pages do not block; follow /v1/kv-changes/ from their index") }
    exchange.readPage(query, of: request.historyID, request.readOptions(exchange)) {
      [isNamesOnly = query.isNamesOnly] head, page in
      if isNamesOnly { return exchange.list(head, page.names) { $0.string($1) } }
      exchange.list(head, page.entries) { $1.encodeAnswer(&$0) }
    }
  }

  static func purge(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.write(KVPurge(try request.selectedKeys()), datacenter: request.datacenter) { exchange.bool($0) }
  }

  static func rollBack(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    guard let target = try request.index("to") else {
      throw .badRequest("?to is missing; name the index to go back to")
    }
    var rollback = KVRollback(try request.selectedKeys(), to: target)
    rollback.unchangedSince = try request.index("cas")
    rollback.skipsPurged = request.query.isOn("skip-purged")
    rollback.isDryRun = request.query.has("dry-run")
    exchange.write(rollback, datacenter: request.datacenter) { outcome in
      if let refusal = outcome.refusal { return exchange.refuse(refusal) }
      exchange.json { outcome.encodeJSON(&$0) }
    }
  }

}

extension Request {
  fileprivate func selectedKeys() throws(HTTPError) -> KeySelection {
    let isPrefix = method.isSafe ? query.has("recurse") : query.isOn("recurse")
    if suffix.isEmpty, !isPrefix { throw .badRequest("The path names no key; append one, or add ?recurse for all") }
    return KeySelection(suffix, isPrefix: isPrefix)
  }
}

extension KeyChange {
  /// Writes the change as the API shows it: what `/v1/kv/` shows of the key, with the circumstances.
  fileprivate func encodeAnswer(_ writer: inout JSONWriter) {
    writer.beginObject()
    writer.member("Index")
    writer.integer(index)
    writer.member("Operation")
    writer.string(entry == nil ? "delete" : "set")
    if let entry {
      entry.value.encodeJSONMembers(&writer)
    } else {
      writer.member("Key")
      writer.string(key)
    }
    if !key.isUTF8Outside {
      writer.member(KVEntry.keyBytesMember)
      key.withWireBytes { writer.base64($0) }
    }
    let circumstances = [
      ("Time", time.isUnset ? "" : time.description), ("AccessorID", accessorID), ("Cause", cause),
      ("PurgeTime", purgeTime.isUnset ? "" : purgeTime.description), ("PurgedBy", purgerID),
    ]
    for (name, text) in circumstances where !text.isEmpty {
      writer.member(name)
      writer.string(text)
    }
    if isPurged {
      writer.member("Purged")
      writer.bool(true)
    }
    writer.endObject()
  }
}

import Basics
package import Model
import NIOCore
package import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
package import ProconsulRoutes
import ProconsulStore

/// `/v1/kv/`: single keys, lists of keys, locks.
extension Endpoints {
  static let kv: [Endpoint] = [
    Endpoint(
      "/v1/kv/", [],
      Route(
        .get, .servers(KV.readPermission), in: .namespaceOrAll, KV.get,
        doc: .init(
          "Reads a key, or with `recurse` or `keys` everything under a prefix.", suffix: ":key", needs: "key:read",
          parameters: ["raw", "recurse", "keys", "separator"])),
      Route(
        .put, .servers { _, request in .keyWrite(request.suffix) }, in: .namespace, bodyLimit: .value, KV.put,
        doc: .init(
          "Sets a key to the body, optionally with check-and-set or a lock.", suffix: ":key", needs: "key:write",
          parameters: ["flags", "cas", "acquire", "release"])),
      Route(
        .delete, .servers(KV.deletePermission), in: .namespace, KV.delete,
        doc: .init(
          "Deletes a key, or with `recurse` everything under a prefix.", suffix: ":key", needs: "key:write",
          parameters: ["recurse", "cas"]))),
    Endpoint(
      "/v1/kv-ttl/", [],
      Route(
        .put, .servers { _, request in .keyWrite(request.suffix) }, in: .namespace, bodyLimit: .value, KV.putExpiring,
        doc: .init(
          "Sets a key to the body, and deletes it after `ttl`.", suffix: ":key", needs: "key:write",
          parameters: ["ttl", "flags", "cas"], isAddition: true))),
  ]
}

package enum KV {
  /// A single key needs read permission; lists are filtered instead.
  static func readPermission(_ api: API, _ request: borrowing Request) -> Permission? {
    guard request.query.has("keys") || request.query.has("recurse") else { return .keyRead(request.suffix) }
    return api.settings.enableKeyListPolicy ? .keyList(request.suffix) : nil
  }

  package static func deletePermission(_ api: API, _ request: borrowing Request) -> Permission? {
    request.query.isOn("recurse") ? .keyWritePrefix(request.suffix) : .keyWrite(request.suffix)
  }

  static func get(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try request.checkKeyName(api.settings)
    let options = request.readOptions(exchange, acceptingLastGood: true)
    if request.scope.isAllNamespaces, request.query.has("keys") || !request.query.has("recurse") {
      throw .badRequest("Reading the keys of all namespaces requires ?recurse; add it, or name one namespace")
    }
    if request.query.has("keys") { return keys(request, options, exchange) }
    if request.query.has("recurse") { return list(request, options, exchange) }
    try requireKey(request)
    let raw = request.query.has("raw")
    exchange.read(KVGet(key: request.suffix), options) { answer in
      guard let entry = answer.value else { return exchange.empty(missing(answer, options, exchange)) }
      send(entry, isRaw: raw, exchange.head(answer, options), exchange)
    }
  }

  /// A raw value has headers that stop browsers from executing it.
  package static func send(_ entry: Row<KVEntry>, isRaw: Bool, _ head: ResponseHead, _ exchange: Exchange) {
    guard isRaw else { return exchange.json(head) { $0.array(CollectionOfOne(entry)) { $1.encodeAnswer(&$0) } } }
    var head = head
    head.contentType = .plain
    head.headers += [("X-Content-Type-Options", "nosniff"), ("Content-Security-Policy", "sandbox")]
    entry.value.value.bytes.withUnsafeBytes { exchange.bytes(head, $0) }
  }

  private static func list(_ request: borrowing Request, _ options: QueryOptions, _ exchange: Exchange) {
    exchange.read(KVList(prefix: request.suffix), options) { answer in
      if answer.value.isEmpty { return exchange.empty(missing(answer, options, exchange)) }
      exchange.list(exchange.head(answer, options), answer.value) { $1.encodeAnswer(&$0) }
    }
  }

  private static func keys(_ request: borrowing Request, _ options: QueryOptions, _ exchange: Exchange) {
    let prefix = request.suffix
    // The misspelling was part of the first releases and still works.
    let separator = request.query["separator"] ?? request.query["seperator"] ?? ""
    exchange.read(KVKeys(prefix: prefix, separator: separator), options) { answer in
      if answer.value.isEmpty, !prefix.isEmpty { return exchange.empty(missing(answer, options, exchange)) }
      exchange.list(exchange.head(answer, options), answer.value) { $0.string($1) }
    }
  }

  private static func missing<Reply>(
    _ answer: Answer<Reply>, _ options: QueryOptions, _ exchange: Exchange
  ) -> ResponseHead {
    var head = ResponseHead(.notFound, .none, meta: exchange.meta(answer, options))
    head.isFiltered = answer.isFiltered
    return head
  }

  static func put(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try request.checkKeyName(api.settings)
    try requireKey(request)
    try refuseConflicts(request, ["cas", "acquire", "release"])
    var entry = try entry(of: request)
    var op = KVOp.set
    if let index = try request.unsignedParameter("cas") {
      op = .cas
      entry.modifyIndex = index
    }
    if let session = request.query["acquire"] {
      op = .lock
      entry.session = session
    }
    if let session = request.query["release"] {
      op = .unlock
      entry.session = session
    }
    exchange.write(KVApply(op, entry), datacenter: request.datacenter) { exchange.bool($0) }
  }

  static func putExpiring(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try request.checkKeyName(api.settings)
    try requireKey(request)
    if request.query.has("acquire") || request.query.has("release") {
      throw .badRequest("A lock ends with its session; give the session a TTL, and use /v1/kv/")
    }
    let allowed = KVSetExpiring.timesToLive
    guard let timeToLive = request.query["ttl"].flatMap({ GoDuration($0) }), allowed.contains(timeToLive) else {
      throw .badRequest("?ttl must be a duration from \(allowed.lowerBound) to \(allowed.upperBound), such as 30s")
    }
    var write = KVSetExpiring()
    write.entry = try entry(of: request)
    write.timeToLive = timeToLive
    if let index = try request.unsignedParameter("cas") {
      write.isConditional = true
      write.entry.modifyIndex = index
    }
    exchange.write(write, datacenter: request.datacenter) { exchange.bool($0) }
  }

  private static func entry(of request: borrowing Request) throws(HTTPError) -> KVEntry {
    var entry = KVEntry()
    entry.key = request.suffix
    entry.flags = try request.unsignedParameter("flags") ?? 0
    entry.value = Bytes(Array(request.body.readableBytesView))
    return entry
  }

  static func delete(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try request.checkKeyName(api.settings)
    let isRecursive = request.query.isOn("recurse")
    if isRecursive { try refuseConflicts(request, ["recurse", "cas"]) }
    var entry = KVEntry()
    entry.key = request.suffix
    var op = KVOp.delete
    if isRecursive {
      op = .deleteTree
    } else {
      try requireKey(request)
    }
    if let index = try request.unsignedParameter("cas") {
      op = .deleteCAS
      entry.modifyIndex = index
    }
    exchange.write(KVApply(op, entry), datacenter: request.datacenter) { exchange.bool($0) }
  }

  private static func requireKey(_ request: borrowing Request) throws(HTTPError) {
    if request.suffix.isEmpty { throw .badRequest("The path names no key; use /v1/kv/KEY") }
  }

  /// Allows at most one of `names`. The message lists them in query-string form.
  private static func refuseConflicts(_ request: borrowing Request, _ names: [String]) throws(HTTPError) {
    let given = names.filter { request.query.has($0) }
    guard given.count > 1 else { return }
    let list = given.sorted().flatMap { name in
      request.query.all(name).map { "\(name)=\(PercentEncoding.encode($0.wireBytes, spaceIsPlus: true))" }
    }
    throw .badRequest("Conflicting flags: \(list.joined(separator: "&"))\n")
  }
}

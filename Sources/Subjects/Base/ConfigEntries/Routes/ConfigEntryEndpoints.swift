import Model
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulMeshRules
import ProconsulRoutes

/// `/v1/config`: config entries.
extension Endpoints {
  static let configEntries: [Endpoint] = [
    Endpoint(
      "/v1/config", [.metaOnFailure],
      Route(
        .put, .servers, in: .namespaceOrAll, ConfigEntries.apply,
        doc: .init("Creates or replaces a config entry.", needs: "depends on the kind", parameters: ["cas"]))),
    Endpoint(
      "/v1/config/", [.metaOnFailure],
      Route(
        .get, .servers, in: .namespaceOrAll, ConfigEntries.read,
        doc: .init(
          "Shows a config entry. Without a name, lists the entries of a kind; without a kind, lists all entries.",
          suffix: ":kind/:name",
          needs: "depends on the kind", parameters: ["filter"])),
      Route(
        .delete, .servers, in: .namespaceOrAll, ConfigEntries.delete,
        doc: .init("Deletes a config entry.", suffix: ":kind/:name", needs: "depends on the kind", parameters: ["cas"]))
    ),
  ]
}

enum ConfigEntries {
  /// `KIND` or `KIND/NAME`. Names may contain slashes.
  private static func target(_ request: borrowing Request) -> (kind: String, name: String?) {
    let parts = request.suffix.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
    return (String(parts.first ?? ""), parts.count > 1 ? String(parts[1]) : nil)
  }

  static func read(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let (kindName, name) = target(request)
    var options = request.readOptions(exchange)
    if kindName.isEmpty { return listAll(options, exchange) }
    guard let kind = ConfigEntryKind(rawValue: kindName) else {
      return exchange.failRead(
        HTTPError.server("\(MatchedPhrase.unknownEntryKind): \(kindName)" + ConfigEntryKind.suggestion(for: kindName)))
    }
    guard let name else {
      let filter = request.query["filter"] ?? ""
      let choose = try ConfigEntryFilter.make(filter, kind, for: exchange)
      return exchange.read(ConfigEntryList(kind), options) { [options] answer in
        choose(answer.value.entries) { send($0, exchange.head(answer, options), exchange) }
      }
    }
    let key = try key(kind, name, in: request.scope)
    if request.scope.isAllNamespaces { options.scope = request.scope.defaultNamespace }
    exchange.read(ConfigEntryGet(kind, key), options) { [options] answer in
      guard let entry = answer.value else {
        var head = exchange.head(answer, options)
        head.status = .notFound
        head.contentType = .text
        return exchange.text(head, "Config entry not found for \"\(kindName)\" / \"\(name)\"")
      }
      exchange.json(exchange.head(answer, options)) { shown(entry, exchange).encodeJSON(&$0) }
    }
  }

  private static func listAll(_ options: QueryOptions, _ exchange: Exchange) {
    exchange.read(ConfigEntryListAll(ConfigEntryKind.allCases), options) { answer in
      send(answer.value, exchange.head(answer, options), exchange)
    }
  }

  private static func send(_ entries: [ConfigEntry], _ head: ResponseHead, _ exchange: Exchange) {
    exchange.list(head, entries) { shown($1, exchange).encodeJSON(&$0) }
  }

  private static func shown(_ entry: ConfigEntry, _ exchange: Exchange) -> ConfigEntry {
    exchange.api.hasTenancy ? entry.spellingNamespaces : entry
  }

  /// The name under which an entry is stored.
  private static func key(_ kind: ConfigEntryKind, _ name: String, in scope: Scope) throws(HTTPError) -> String {
    guard scope.isAllNamespaces, kind.traits.isNamespaced else { return name }
    guard kind == .serviceIntentions, name == anyService else {
      throw .badRequest("Only the service-intentions named * can be in the namespace *; name one namespace")
    }
    return ServiceIntentions.keyOfAllNamespaces
  }

  static func apply(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let failure = "Request decoding failed: "
    let body = try request.json(failure: failure)
    var entry: ConfigEntry
    do throws(ConfigEntryError) {
      entry = try ConfigEntry(body: body, acceptsNamespaces: request.acceptsNamespaces)
    } catch {
      throw .badRequest(failure + error.description)
    }
    let isShared = entry.kind.isShared(try key(entry.kind, entry.name, in: request.scope))
    if request.acceptsNamespaces {
      entry = entry.placed(in: entry.kind.traits.isNamespaced ? request.scope : request.scope.defaultNamespace)
    }
    let change = ConfigEntryApply(entry, expectedIndex: try request.unsignedParameter("cas"))
    exchange.write(change, in: isShared ? request.scope.defaultNamespace : nil, datacenter: "") { exchange.bool($0) }
  }

  static func delete(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let (kindName, name) = target(request)
    guard let name else { throw .notFound("The path names no config entry; use /v1/config/KIND/NAME") }
    guard let kind = ConfigEntryKind(rawValue: kindName) else {
      throw .badRequest("\(MatchedPhrase.unknownEntryKind): \(kindName)" + ConfigEntryKind.suggestion(for: kindName))
    }
    let expected = try request.unsignedParameter("cas")
    let key = try key(kind, name, in: request.scope)
    exchange.write(
      ConfigEntryDelete(kind, key, expectedIndex: expected),
      in: kind.isShared(key) ? request.scope.defaultNamespace : nil, datacenter: ""
    ) { isDeleted in
      if expected != nil { return exchange.bool(isDeleted) }
      exchange.json { writer in
        writer.beginObject()
        writer.endObject()
      }
    }
  }
}

/// The `filter` for a list of config entries. Its selectors depend on the kind.
enum ConfigEntryFilter {
  /// Passes on the matching entries.
  typealias Selection = @Sendable ([ConfigEntry], _ then: @escaping @Sendable ([ConfigEntry]) -> Void) -> Void

  /// - Throws: an error response if the expression is invalid.
  static func make(_ expression: String, _ kind: ConfigEntryKind, for exchange: Exchange) throws(HTTPError) -> Selection
  {
    if expression.isEmpty { return { entries, proceed in proceed(entries) } }
    return try make(expression, kind.type, for: exchange)
  }

  private static func make<Kind: ConfigEntryRecord>(
    _ expression: String, _ kind: Kind.Type, for exchange: Exchange
  ) throws(HTTPError) -> Selection {
    let filter = try FilterParameter<Kind>(text: expression)
    return { entries, proceed in
      let records = entries.compactMap { entry in entry.as(Kind.self).map { (entry: entry, record: $0) } }
      filter.select(from: records, as: { $0.record }, for: exchange) {
        proceed($0.map(\.entry))
      }
    }
  }
}

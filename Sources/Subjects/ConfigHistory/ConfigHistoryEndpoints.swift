import Model
import NIOCore
import ProconsulACL
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulMeshRules
import ProconsulRoutes

extension Endpoints {
  static let configHistory: [Endpoint] = [
    Endpoint(
      "/v1/config-apply", .sweeps,
      Route(
        .put, .servers, in: .namespace, ConfigHistoryRoutes.apply,
        doc: .init(
          "Writes and deletes several config entries atomically, or previews the effects.",
          needs: "depends on the kind",
          parameters: ["dry-run", "cas", "set", "prune", "force"], isAddition: true))),
    Endpoint(
      "/v1/config-history", [],
      Route(
        .get, .servers, in: .namespaceOrAll, ConfigHistoryRoutes.history,
        doc: .init(
          "Lists the changes of config entries, newest first.", needs: "depends on the kind",
          parameters: ["kind", "name", "set", "before", "limit"], isAddition: true))),
    Endpoint(
      "/v1/config-rollback", .sweeps,
      Route(
        .put, .servers, in: .namespaceOrAll, ConfigHistoryRoutes.rollBack,
        doc: .init(
          "Rolls config entries back to an earlier index, or undoes one change.", needs: "depends on the kind",
          parameters: ["to", "undo", "kind", "name", "set", "dry-run", "cas", "force", "skip-private-keys"],
          isAddition: true))),
    Endpoint(
      "/v1/acl/policy-history", [],
      Route(
        .get, .requires { _, _ in .aclRead }, in: .namespace, ConfigHistoryRoutes.policyHistory,
        doc: .init(
          "Lists the changes of policies, newest first.", needs: "acl:read",
          parameters: ["id", "name", "before", "limit"], isAddition: true))),
    Endpoint(
      "/v1/acl/policy-rollback", .sweeps,
      Route(
        .put, .requires { _, request in request.query.isOn("dry-run") ? .aclRead : .aclWrite }, in: .namespace,
        ConfigHistoryRoutes.rollBackPolicy,
        doc: .init(
          "Rolls a policy back to an earlier index, even if the policy was deleted.", needs: "acl:write",
          parameters: ["to", "id", "name", "dry-run", "cas", ACL.keepManagement], isAddition: true))),
  ]
}

private enum ConfigHistoryRoutes {
  static func apply(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var apply = ConfigApply()
    apply.body = Bytes(Array(request.body.readableBytesView))
    apply.prunes = try request.flag("prune")
    apply.options = try request.planOptions()
    write(apply, request, exchange)
  }

  static func rollBack(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var rollback = ConfigRollback()
    rollback.selection = try request.entrySelection()
    rollback.options = try request.planOptions()
    rollback.skipsKeys = try request.flag("skip-private-keys")
    switch (try request.index("to"), try request.index("undo")) {
    case (let index?, nil): rollback.index = index
    case (nil, let index?):
      guard rollback.selection.kind.isEmpty, rollback.options.set.isEmpty else {
        throw .badRequest("An undo reverts a whole change, so it cannot select entries by kind, name or set")
      }
      rollback.index = index
      rollback.undoesOne = true
    default:
      throw .badRequest("Set either ?to to the index to roll back to, or ?undo to the index of the change to revert")
    }
    write(rollback, request, exchange)
  }

  /// The primary datacenter executes the write. A preview also includes the effects in all other datacenters.
  private static func write(_ write: some PlannedWrite, _ request: borrowing Request, _ exchange: Exchange) {
    let scope = request.scope.isAllNamespaces ? request.scope.defaultNamespace : request.scope
    let isDryRun = write.options.isDryRun
    let loop = exchange.loop
    exchange.write(write, in: scope, datacenter: "") { report in
      guard isDryRun, report.problems.isEmpty, !report.changes.isEmpty else {
        return send(report, isDryRun: isDryRun, exchange)
      }
      var replica = ConfigApply()
      replica.options.isDryRun = true
      replica.options.isForced = true
      replica.previewed = report.changes
      exchange.api.datacenterDirectory.datacenters(on: loop).flatMap { [replica] datacenters in
        let previews = datacenters.filter { $0 != report.datacenter }.sorted().map { datacenter in
          let preview = loop.makePromise(of: (String, ConfigReport?).self)
          exchange.api.backend.write(replica, in: scope, datacenter: datacenter, token: exchange.token, on: loop) {
            preview.succeed((datacenter, (try? $0.get()).flatMap { $0.problems.isEmpty ? $0 : nil }))
          }
          return preview.futureResult
        }
        return EventLoopFuture.whenAllSucceed(previews, on: loop)
      }.whenComplete { previews in
        var report = report
        for (datacenter, preview) in (try? previews.get()) ?? [("another datacenter", nil)] {
          report.add(preview, of: datacenter)
        }
        send(report, isDryRun: true, exchange)
      }
    }
  }

  private static func send(_ report: ConfigReport, isDryRun: Bool, _ exchange: Exchange) {
    if let refusal = report.refusal { return exchange.refuse(refusal) }
    guard isDryRun || report.problems.isEmpty else {
      return exchange.fail(.badRequest(report.problems.map(\.sentence).joined(separator: "\n")))
    }
    exchange.json { report.encodeJSON(&$0) }
  }

  static func history(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var query = ConfigListChanges()
    query.selection = try request.entrySelection()
    query.set = try request.text("set")
    try list(query, request, exchange)
  }

  static func policyHistory(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    var query = ConfigListChanges()
    query.selection.kind = ConfigChange.policyKind
    query.selection.name = try request.text("name")
    query.policyID = try request.text("id")
    try list(query, request, exchange)
  }

  private static func list(_ query: ConfigListChanges, _ request: borrowing Request, _ exchange: Exchange)
    throws(HTTPError)
  {
    var query = query
    query.before = try request.index("before") ?? .max
    query.count = try request.pageCount()
    var options = request.readOptions(exchange)
    if options.scope.isAllNamespaces { options.scope = options.scope.defaultNamespace }
    exchange.readPage(query, of: "", options) { head, page in exchange.list(head, page.changes) { $1.encodeJSON(&$0) } }
  }

  static func rollBackPolicy(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    var rollback = PolicyRollback()
    rollback.id = try request.text("id")
    rollback.name = try request.text("name")
    guard let index = try request.index("to"), rollback.id.isEmpty != rollback.name.isEmpty else {
      throw .badRequest("Set ?to to the index to roll back to, and select the policy with either ?id or ?name")
    }
    rollback.index = index
    rollback.isDryRun = try request.flag("dry-run")
    rollback.unchangedSince = try request.index("cas")
    ACL.write(rollback, request, exchange) { send($0, isDryRun: true, exchange) }
  }
}

extension Request {
  /// - Throws: 400 for an empty parameter, which would select everything if it counted as absent.
  fileprivate func text(_ name: String) throws(HTTPError) -> String {
    if query[name] == "" { throw .badRequest("?\(name) is empty; give it a value, or omit it") }
    return query[name] ?? ""
  }

  /// - Throws: 400 for a value that does not clearly mean on or off.
  fileprivate func flag(_ name: String) throws(HTTPError) -> Bool {
    switch query[name] {
    case nil, "false": return false
    case "", "true": return true
    default: throw .badRequest("?\(name) takes true, false or no value")
    }
  }

  fileprivate func planOptions() throws(HTTPError) -> PlanOptions {
    var options = PlanOptions()
    options.isDryRun = try flag("dry-run")
    options.isForced = try flag("force")
    options.unchangedSince = try index("cas")
    options.set = try text("set")
    return options
  }

  fileprivate func entrySelection() throws(HTTPError) -> EntrySelection {
    var selection = EntrySelection()
    selection.kind = try text("kind")
    selection.name = try text("name")
    selection.isAcrossNamespaces = scope.isAllNamespaces
    if selection.kind.isEmpty, selection.name.isEmpty { return selection }
    guard let kind = ConfigEntryKind(rawValue: selection.kind) else {
      if selection.kind.isEmpty { throw .badRequest("To select a config entry by name, also specify its kind") }
      throw .badRequest(
        "\(MatchedPhrase.unknownEntryKind): \(selection.kind)" + ConfigEntryKind.suggestion(for: selection.kind))
    }
    if selection.name.isEmpty { return selection }
    do throws(ConfigEntryError) { _ = try ConfigEntryID(checking: kind, selection.name, in: scope) } catch {
      throw .badRequest(error.description)
    }
    return selection
  }
}

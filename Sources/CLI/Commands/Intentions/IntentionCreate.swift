import ConsulClient
import Model
import ProconsulMeshRules

/// `consul intention create`
enum IntentionCreate {
  private static let allow = Flag.bool("allow", "Allow the connections (default).")
  private static let deny = Flag.bool("deny", "Deny the connections.")
  private static let audit = Flag.bool(
    "audit", "With -deny: put the denial into audit mode. Calls still succeed, and `consul intention audit` lists them."
  )
  private static let file = Flag.bool("file", "Treat the arguments as JSON files that contain one intention each.")
  private static let replace = Flag.bool("replace", "Replace existing intentions.")
  private static let meta = Flag<[String: String]>.map("meta", "Metadata of the intention; may be given several times.")

  static var command: Command {
    Command(
      usage: "Usage: consul intention create [options] SRC DST\nUsage: consul intention create [options] -file FILE...",
      about: """
        Creates an intention from the source service SRC to the destination service DST. With -file, it creates the
        intentions that the files define.

            $ consul intention create web db
            $ consul intention create -deny web db
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [allow.any, deny.any, audit.any, file.any, replace.any, meta.any]
    ) { invocation in
      if invocation[allow], invocation[deny] {
        throw CommandFailure("-allow and -deny conflict: pass only one")
      }
      if invocation[audit], !invocation[deny] || invocation[file] {
        throw CommandFailure("-audit requires -deny, and does not work with -file. In a file, set AuditDeny instead")
      }
      let client = try invocation.client()
      var intentions = try intentions(invocation)
      let own = try await explaining("Error finding the namespace") { try await invocation.resolvedScope() }
      if own != nil { intentions = intentions.map(withNamespaces) }
      if invocation[file] {
        _ = try await invocation.clients(
          forRecordsIn: intentions.map { NamedScope(namespace: $0.destinationNS, partition: $0.destinationPartition) })
      }
      for intention in intentions {
        let ends = Ends(of: intention, from: own)
        if invocation[audit] {
          try await createAudited(intention, at: ends, client)
          invocation.console.out("Created: \(ends.summary)")
          continue
        }
        if invocation[replace], try await replaced(intention, at: ends, client) { continue }
        _ = try await explaining("Error creating intention \(ends.summary.goQuoted)") {
          try await client.intentions.create(intention)
        }
        invocation.console.out("Created: \(ends.summary)")
      }
      await invocation.warn(
        ofUnknownScopes: intentions.filter(\.sourcePeer.isEmpty).map {
          NamedScope(namespace: $0.sourceNS, partition: $0.sourcePartition)
        })
      await invocation.warn(
        ofUnknownServices: intentions.flatMap { intention in
          // The lookup covers only the command's namespace, so skip intentions that name another one.
          guard intention.source.scope.isDefault, intention.destination.scope.isDefault else { return [String]() }
          return [intention.destinationName] + (intention.sourcePeer.isEmpty ? [intention.sourceName] : [])
        })
      return 0
    }
  }

  private static func intentions(_ invocation: Invocation) throws -> [Intention] {
    if invocation[file] { return try invocation.arguments.map(load) }
    guard invocation.arguments.count == 2 else {
      throw CommandFailure("Error: expected two arguments, the source and the destination service")
    }
    var intention = Intention()
    intention.sourceName = invocation.arguments[0]
    intention.destinationName = invocation.arguments[1]
    intention.sourceNS = ""
    intention.destinationNS = ""
    intention.sourceType = "consul"
    intention.auditsDenial = invocation[audit]
    intention.action = invocation[deny] && !invocation[audit] ? Intention.deny : Intention.allow
    intention.meta = StringMap(invocation[meta].map { (key: $0.key, value: $0.value) })
    return [intention]
  }

  /// Parses the source and destination as `[[PARTITION/]NAMESPACE/]SERVICE`. Call this only with tenancy: an agent
  /// without namespaces treats a slash as part of the name.
  private static func withNamespaces(_ intention: Intention) -> Intention {
    func split(_ name: inout String, _ namespace: inout String, _ partition: inout String) {
      var parts = name.split(separator: "/", maxSplits: 2).map(String.init)
      name = parts.popLast() ?? name
      namespace = parts.popLast() ?? namespace
      partition = parts.popLast() ?? partition
    }
    var intention = intention
    split(&intention.sourceName, &intention.sourceNS, &intention.sourcePartition)
    split(&intention.destinationName, &intention.destinationNS, &intention.destinationPartition)
    return intention
  }

  /// The source and destination as full labels, so that `default/web` is not mistaken for the `web` in the command's
  /// namespace.
  private struct Ends {
    let source: String
    let destination: String
    /// The intention as messages show it.
    let summary: String

    /// - Parameter own: the command's namespace; nil without tenancy.
    init(of intention: Intention, from own: Scope?) {
      func label(_ name: String, _ namespace: String, _ partition: String) -> String {
        own.map { ServiceName(name, in: $0.changed(namespace: namespace, partition: partition)).fullLabel } ?? name
      }
      source = label(intention.sourceName, intention.sourceNS, intention.sourcePartition)
      destination = label(intention.destinationName, intention.destinationNS, intention.destinationPartition)
      var placed = intention
      // If either end is in a partition other than the default, the summary shows the partitions of both.
      if own != nil, !intention.source.scope.isDefaultPartition || !intention.destination.scope.isDefaultPartition {
        placed.source = ServiceName(label: source)
        placed.destination = ServiceName(label: destination)
      }
      summary = placed.summary
    }

    func upsert(_ intention: Intention, _ client: ConsulClient) async throws {
      var request = APIRequest("PUT", "/v1/connect/intentions/exact", body: Array(intention.json.utf8))
      request.add("source", source)
      request.add("destination", destination)
      try await client.perform(request)
    }
  }

  private static func load(_ path: String) throws -> Intention {
    do {
      let text = try FileReader.readText(path)
      do {
        var intention = try Intention(json: text, DecodingContext(.api, refusesUnknown: true))
        let names = (try Dynamic(json: text).object ?? DynamicObject()).map(\.key.folded)
        if !names.contains("sourcens") { intention.sourceNS = "" }
        if !names.contains("destinationns") { intention.destinationNS = "" }
        return intention
      } catch let error as JSONError {
        throw CommandFailure(error.description(in: text))
      }
    } catch {
      throw CommandFailure("Error", because: error)
    }
  }

  /// Creates a denial in audit mode. Such a denial lets calls through, so this fails if it would override an enforced
  /// denial.
  private static func createAudited(_ intention: Intention, at ends: Ends, _ client: ConsulClient) async throws {
    precondition(intention.auditsDenial, "only a denial in audit mode may take this path")
    let (source, destination) = (ends.source, ends.destination)
    try await explaining("Error creating intention \(intention.summary.goQuoted)") {
      if var old = try await client.intentions.read(source: source, destination: destination), old.knownAction != .deny
      {
        old.auditsDenial = true
        return old.id.isEmpty ? try await ends.upsert(old, client) : try await client.intentions.update(old)
      }
      let precedence = SourceIntention.precedence(source: intention.source, destination: intention.destination)
      func overlap(_ one: String, _ other: String) -> Bool {
        one == anyService || other == anyService || one.isSameName(as: other)
      }
      let overrides = try await client.intentions.list().contains {
        $0.knownAction != .allow && $0.precedence <= precedence && overlap($0.sourceName, intention.sourceName)
          && overlap($0.destinationName, intention.destinationName)
      }
      let isWildcard = [intention.sourceName, intention.destinationName].contains(anyService)
      guard try await client.intentions.check(source: source, destination: destination), !(isWildcard && overrides)
      else {
        throw CommandFailure("some of these calls are denied now, and audit mode would let them pass")
      }
      var new = intention
      new.meta = StringMap()
      try await ends.upsert(new, client)
    }
  }

  /// Replaces the intention with the same source and destination.
  /// - Returns: whether there was one.
  private static func replaced(_ intention: Intention, at ends: Ends, _ client: ConsulClient) async throws -> Bool {
    let (source, destination) = (ends.source, ends.destination)
    let failure =
      "Error replacing intention with source \(source.goQuoted) and destination \(destination.goQuoted)"
    return try await explaining(failure) {
      guard let old = try await client.intentions.read(source: source, destination: destination) else { return false }
      var new = intention
      new.id = old.id
      if old.id.isEmpty {
        // This one is part of a config entry, whose metadata belongs to the whole entry.
        new.meta = old.meta
        try await ends.upsert(new, client)
      } else {
        try await client.intentions.update(new)
      }
      return true
    }
  }
}

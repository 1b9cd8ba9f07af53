import ConsulClient
import Model

/// Export and import: entries as a list of `{"key": …, "flags": …, "value": base64}`.
extension KVCommands {
  private static let prefix = Flag.string("prefix", "Prefix to add to each imported key.")

  static var export: Command {
    Command(
      usage: "Usage: consul kv export [options] [PREFIX]",
      about: """
        Prints all entries with a prefix as JSON, for "consul kv import" or for backup.

            $ consul kv export app/ > app.json
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy
    ) { invocation in
      try invocation.requireArguments(atMost: 1)
      let prefix = key(invocation.arguments.first)
      let pairs = try await invocation.withClient("Error querying Consul agent") {
        try await $0.kv.list(prefix: prefix, invocation.queryOptions).value
      }
      if pairs.isEmpty, invocation.hiddenResults.areKnown {
        throw CommandFailure("Error! Nothing was exported: the token may not read the keys under \(prefix.goQuoted)")
      }
      invocation.console.out(KVTransfer.text(of: pairs))
      return 0
    }
  }

  static var `import`: Command {
    Command(
      usage: "Usage: consul kv import [options] DATA",
      about: """
        Imports entries printed by "consul kv export" or returned by /v1/kv/?recurse. DATA is JSON, "@" with a file
        path, or "-" for standard input. Nothing is written if any entry is invalid.

            $ consul kv import @app.json
            $ consul kv import -prefix=copy/ - < app.json
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [prefix.any]
    ) { invocation in
      guard let argument = invocation.arguments.first, !argument.isEmpty else {
        throw CommandFailure("Error! Missing DATA argument")
      }
      guard invocation.arguments.count == 1 else {
        throw CommandFailure("Error! Too many arguments (expected 1, got \(invocation.arguments.count))")
      }
      let data: [UInt8]
      do {
        data = try invocation.text(of: argument)
      } catch {
        throw CommandFailure("Error! Failed to read file: \(error)")
      }
      let pairs = try KVTransfer.pairs(in: data, below: invocation[prefix])
      let clients = try await invocation.clients(forRecordsIn: destinations(of: pairs, invocation))
      for (pair, client) in zip(pairs, clients) {
        let kv = client.kv
        let written = try await explaining("Error! Failed writing data for key \(pair.key)") { try await kv.put(pair) }
        guard written else { throw CommandFailure("Error! Did not write to \(pair.key)") }
        invocation.console.out("Imported: \(pair.key)")
      }
      return 0
    }
  }

  /// The scope that each entry is imported into. The flags can move an export to another namespace or partition, but
  /// they never merge several into one.
  private static func destinations(of pairs: [KVPair], _ invocation: Invocation) throws -> [NamedScope] {
    var scopes = pairs.map { NamedScope(namespace: $0.namespace, partition: $0.partition) }
    for (flag, path) in [(ClientFlags.namespace, \NamedScope.namespace), (ClientFlags.partition, \.partition)] {
      let isMixed = Set(scopes.map { $0[keyPath: path] }).count > 1
      // An export omits the name of the default scope. If other entries name a scope, an omitted name must mean the
      // default, not the token's scope.
      for place in scopes.indices where isMixed && scopes[place][keyPath: path] == nil {
        scopes[place][keyPath: path] = Scope.defaultName
      }
      guard invocation[flag] != nil else { continue }
      if isMixed {
        throw CommandFailure(
          "Error! The keys are from several \(flag.name)s, which -\(flag.name) would merge: remove the flag")
      }
      for place in scopes.indices { scopes[place][keyPath: path] = nil }
    }
    return scopes
  }
}

enum KVTransfer {
  static func text(of pairs: [KVPair]) -> String {
    var writer = JSONWriter()
    writer.array(pairs) { writer, pair in
      writer.beginObject()
      writer.member("key")
      writer.string(pair.key)
      if !pair.key.isUTF8Outside {
        writer.member(KVEntry.keyBytesMember)
        pair.key.withWireBytes { writer.base64($0) }
      }
      writer.member("flags")
      writer.integer(pair.flags)
      writer.member("value")
      writer.string(Base64.encode(pair.value))
      if let namespace = pair.namespace {
        writer.member("namespace")
        writer.string(namespace)
      }
      if let partition = pair.partition {
        writer.member("partition")
        writer.string(partition)
      }
      writer.endObject()
    }
    return String(wire: prettyJSON(writer.bytes, indent: "\t")).trimmed
  }

  /// Decodes all entries of a file, or none, so that an invalid value never clears a key.
  static func pairs(in data: [UInt8], below prefix: String) throws(CommandFailure) -> [KVPair] {
    let json: Dynamic
    do throws(JSONError) {
      json = try Dynamic(json: data)
    } catch {
      throw CommandFailure("Cannot unmarshal data: \(error.description(in: data))")
    }
    guard let entries = json.array else { throw CommandFailure("Cannot unmarshal data: expected a list of entries") }
    var pairs: [KVPair] = []
    var keys: Set<[UInt8]> = []
    for (place, entry) in entries.enumerated() {
      var pair = try TransferredEntry.pair(entry, place)
      pair.key = joined(prefix, pair.key)
      if pair.key.hasPrefix("/") {
        throw CommandFailure("Error! Failed writing data for key \(pair.key): \(ClientError.invalidKey(pair.key))")
      }
      // Consul's exports replace invalid UTF-8 in keys, so that different keys may look the same.
      if !keys.insert(pair.key.wireBytes).inserted, pair.key.unicodeScalars.contains("\u{FFFD}") {
        throw CommandFailure(
          "Cannot unmarshal data: entry \(place) has the same key \(pair.key.goQuoted) as an earlier entry; the export has "
            + "replaced invalid UTF-8 in keys, so that they cannot be distinguished")
      }
      pairs.append(pair)
    }
    return pairs
  }

  /// The prefix is a directory, with or without a trailing slash.
  private static func joined(_ prefix: String, _ key: String) -> String {
    guard !prefix.isEmpty else { return key }
    return (prefix.hasSuffix("/") ? prefix : prefix + "/") + key.drop { $0 == "/" }
  }
}

/// An entry of an export or a `/v1/kv` response. Field names are case-insensitive.
private struct TransferredEntry: Record {
  var key = ""
  var keyBytes = Bytes()
  var flags: UInt64 = 0
  var value: String?

  static let schema = Schema<TransferredEntry>("Entry") {
    $0.field("key", \.key)
    $0.field(KVEntry.keyBytesMember, \.keyBytes)
    $0.field("flags", \.flags)
    $0.field("value", \.value)
  }

  /// The field names of exports and responses, in lower case.
  private static let known: Set<String> = [
    "key", "keybase64", "flags", "value", "lockindex", "createindex", "modifyindex", "session", "namespace",
    "partition",
  ]

  /// - Parameter place: the index of the entry, from 0.
  static func pair(_ json: Dynamic, _ place: Int) throws(CommandFailure) -> KVPair {
    let members = json.object ?? DynamicObject()
    func named(_ name: String) -> Dynamic? { members.members.last { $0.key.lowercased() == name }?.value }
    let name = named("key")?.string.map { " (key \($0.goQuoted))" } ?? ""
    func failure(_ reason: String) -> CommandFailure {
      CommandFailure("Cannot unmarshal data: \(reason) in entry \(place)\(name)")
    }
    if json.object == nil { throw failure("\(json.json) instead of an object") }
    let entry: TransferredEntry
    do throws(DecodingError) {
      entry = try TransferredEntry(from: json, DecodingContext(.api, path: schema.name))
    } catch {
      throw failure(error.description)
    }
    let key = entry.keyBytes.isEmptyValue ? entry.key : String(wire: entry.keyBytes.bytes)
    if key.isEmpty { throw failure("no key") }
    // An entry without a value is valid, but an unknown field instead of one is probably a misspelled value.
    if named("value") == nil, let other = members.first(where: { !known.contains($0.key.lowercased()) }) {
      throw failure("unknown field \(other.key.goQuoted) and no value")
    }
    switch Base64.decode(entry.value ?? "") {
    case .success(let value):
      var pair = KVPair(key: key, value: value, flags: entry.flags)
      pair.namespace = named("namespace")?.string.flatMap { Scope.default.with(namespace: $0).isDefault ? nil : $0 }
      pair.partition = named("partition")?.string.flatMap { Scope(partition: $0).isDefault ? nil : $0 }
      return pair
    case .failure(let error): throw CommandFailure("Error base 64 decoding value for key \(key): \(error)")
    }
  }
}

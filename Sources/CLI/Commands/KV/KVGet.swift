import ConsulClient
import Model

extension KVCommands {
  private static let asBase64 = Flag.bool("base64", "Show values in base64.")
  private static let detailed = Flag.bool(
    "detailed", "Show the value with its metadata: flags, indexes and session.")
  private static let keysOnly = Flag.bool(
    "keys", "List only the keys with the given prefix, truncated after the separator.")
  private static let recurse = Flag.bool("recurse", "Show all entries with the given key prefix.")
  private static let separator = Flag.string(
    "separator", default: "/", "Separator for -keys; an empty one shows full keys.")

  static var get: Command {
    Command(
      usage: "Usage: consul kv get [options] [KEY_OR_PREFIX]",
      about: """
        Prints the raw value of a key. Fails if the key does not exist.

        The value of one key:

            $ consul kv get redis/config/maxconns

        All entries with a prefix, or only their keys:

            $ consul kv get -recurse redis/
            $ consul kv get -keys redis/
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [asBase64.any, detailed.any, keysOnly.any, recurse.any, separator.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 1)
      let key = key(invocation.arguments.first)
      let listsKeys = invocation[keysOnly]
      guard !key.isEmpty || listsKeys || invocation[recurse] else {
        throw CommandFailure("Error! Missing KEY argument")
      }
      let kv = try invocation.client().kv
      let options = invocation.queryOptions
      let format = KVFormat(
        isDetailed: invocation[detailed], asBase64: invocation[asBase64],
        showsNamespaces: invocation.namedScope.namespace == "*")
      let output = try await explaining("Error querying Consul agent") { () async throws -> [UInt8] in
        if listsKeys {
          let separator = invocation[recurse] ? "" : invocation[separator]
          return try await kv.keys(prefix: key, separator: separator, options).value
            .flatMap { $0.printable().wireBytes + [KVFormat.lineBreak] }
        }
        if invocation[recurse] {
          return format.list(try await kv.list(prefix: key, options).value)
        }
        guard let pair = try await kv.get(key, options).value else { throw MissingKey() }
        return format.single(pair)
      } unless: { error in
        error is MissingKey ? CommandFailure("Error! No key exists at: \(key)") : nil
      }
      invocation.console.write(.out, output)
      return 0
    }
  }

  private struct MissingKey: Error {}
}

/// Formats entries. A single value is printed as raw bytes, for scripts. In lists and details it is escaped, for people.
struct KVFormat {
  static let lineBreak = UInt8(ascii: "\n")

  var isDetailed: Bool
  var asBase64: Bool
  /// Whether each entry shows its namespace. A list across namespaces can contain the same key several times.
  var showsNamespaces = false

  /// A single entry requested by key.
  func single(_ pair: KVPair) -> [UInt8] {
    isDetailed ? detailed(pair) : value(of: pair) + [Self.lineBreak]
  }

  /// The entries with a prefix: `key:value` lines, or blocks separated by empty lines.
  func list(_ pairs: [KVPair]) -> [UInt8] {
    guard isDetailed else {
      return pairs.flatMap { pair -> [UInt8] in
        let place = showsNamespaces ? "\(pair.namespace ?? Scope.defaultName): " : ""
        return "\(place)\(pair.key.printable()):".wireBytes + shownValue(of: pair) + [Self.lineBreak]
      }
    }
    return Array(pairs.map(detailed).joined(separator: [Self.lineBreak]))
  }

  private func value(of pair: KVPair) -> [UInt8] {
    asBase64 ? Array(Base64.encode(pair.value).utf8) : pair.value
  }

  /// Keeps line breaks. Bytes that are not text are escaped one by one.
  private func shownValue(of pair: KVPair) -> [UInt8] {
    let value = value(of: pair)
    if let text = String(validating: value, as: UTF8.self) {
      return Array(text.printable(lineBreaks: true, tabs: true).utf8)
    }
    return value.flatMap { byte -> [UInt8] in
      if (0x20...0x7E).contains(byte) || byte == 0x0A || byte == 0x09 { return [byte] }
      return Array((byte < 16 ? "\\x0" : "\\x").utf8) + Array(String(byte, radix: 16).utf8)
    }
  }

  private func detailed(_ pair: KVPair) -> [UInt8] {
    var rows = [
      ["CreateIndex", String(pair.createIndex)], ["Flags", String(pair.flags)], ["Key", pair.key],
      ["LockIndex", String(pair.lockIndex)], ["ModifyIndex", String(pair.modifyIndex)],
      ["Session", pair.session ?? "-"], ["Value"],
    ]
    if showsNamespaces { rows.insert(["Namespace", pair.namespace ?? Scope.defaultName], at: rows.count - 2) }
    if let time = pair.expirationTime { rows.insert(["Expires", time.description], at: 1) }
    let value = shownValue(of: pair)
    // Aligns the value with its column, unless it is empty.
    let gap = value.isEmpty ? "" : String(repeating: " ", count: "ModifyIndex".count + 6 - "Value".count)
    return (Columns.render(rows, glue: "      ") + gap).wireBytes + value + [Self.lineBreak]
  }
}

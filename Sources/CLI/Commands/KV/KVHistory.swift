import ConsulClient
import Model

/// The commands about the past of keys.
extension KVCommands {
  private static let recurse = Flag.bool("recurse", "All keys with the given prefix.")

  private static func selectedKey(_ invocation: Invocation) throws -> String {
    try invocation.requireArguments(atMost: 1)
    let key = key(invocation.arguments.first)
    guard !key.isEmpty || invocation[recurse] else { throw CommandFailure("Error! Missing KEY argument") }
    return key
  }

  private static func required(_ flag: Flag<UInt64?>, _ invocation: Invocation) throws -> UInt64 {
    guard let index = invocation[flag] else {
      throw CommandFailure("Error! Missing -\(flag.name): \"consul kv history\" shows the indexes")
    }
    return index
  }

  // MARK: history

  private static let before = Flag<UInt64?>.optionalUInt("before", "Only changes with a lower index.")
  private static let limit = Flag.int("limit", default: 50, "How many changes to list.")
  private static let format = ReportFormat.flag

  static var history: Command {
    Command(
      usage: "Usage: consul kv history [options] KEY_OR_PREFIX",
      about: """
        Lists the versions of a key, or the changes under a prefix, newest first. Servers keep them as long as their
        kv_history option says.

            $ consul kv history redis/config/maxconns
            $ consul kv history -recurse redis/
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [before.any, format.any, limit.any, recurse.any]
    ) { invocation in
      let key = try selectedKey(invocation)
      guard ["pretty", "json"].contains(invocation[format]) else {
        throw ReportFormat.unknown(invocation[format])
      }
      let kv = try invocation.client().kv
      let page = try await explaining("Error reading the history") {
        try await kv.history(
          key, recurse: invocation[recurse], before: invocation[before], limit: invocation[limit],
          invocation.queryOptions)
      }
      if invocation[format] == "json" {
        invocation.console.out(Dynamic.array(page.elements.map(\.json)).prettyText)
      } else {
        guard !page.elements.isEmpty else { throw CommandFailure("Error! No history is kept of: \(key)") }
        invocation.console.out(table(page.elements))
      }
      if page.hasMore, let last = page.elements.last {
        invocation.console.err("For older changes, add -before=\(last.index)")
      }
      return 0
    }
  }

  private static func table(_ changes: [KVChange]) -> String {
    let rows = changes.map { change in
      let operation = (change.pair == nil ? "delete" : "set") + (change.cause.map { " (\($0))" } ?? "")
      let time = change.time.map { Timestamp(seconds: $0.seconds).description }
      return [String(change.index), time ?? "-", operation, change.accessorID ?? "-", change.key, summary(change)]
    }
    return Columns.render([["Index", "Time", "Operation", "Token", "Key", "Value"]] + rows)
  }

  private static func summary(_ change: KVChange) -> String {
    if change.isPurged { return change.purgedBy.map { "(purged by \($0))" } ?? "(purged)" }
    guard let value = change.pair?.value else { return "-" }
    guard let text = String(validating: value, as: UTF8.self) else { return "(\(value.count) bytes)" }
    return text.count <= 40 ? text : "\(text.prefix(40))… (\(value.count) bytes)"
  }

  // MARK: diff

  private static let from = Flag<UInt64?>.optionalUInt("from", "The earlier index; required.")
  private static let until = Flag<UInt64?>.optionalUInt("to", "The later index; by default now.")

  static var diff: Command {
    Command(
      usage: "Usage: consul kv diff [options] KEY_OR_PREFIX",
      about: """
        Compares a key, or all keys with a prefix, at two indexes, in the unified format of diff.

            $ consul kv diff -from=844 redis/config/maxconns
            $ consul kv diff -recurse -from=844 -to=910 redis/
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [from.any, recurse.any, until.any]
    ) { invocation in
      let key = try selectedKey(invocation)
      let earlier = try required(from, invocation)
      let old = try await pairs(key, at: earlier, invocation)
      let new = try await pairs(key, at: invocation[until], invocation)
      for name in Set(old.pairs.keys).union(new.pairs.keys).sorted(by: { $0.lexicographicallyPrecedes($1) }) {
        let lines = UnifiedDiff.lines(from: old.pairs[name], at: old.index, to: new.pairs[name], at: new.index)
        if !lines.isEmpty { invocation.console.out(Lines.join(lines)) }
      }
      return 0
    }
  }

  /// By the bytes of their keys.
  private static func pairs(
    _ key: String, at index: UInt64?, _ invocation: Invocation
  ) async throws -> (pairs: [[UInt8]: KVPair], index: UInt64) {
    let kv = try invocation.client().kv
    let options = invocation.queryOptions
    let found = try await explaining("Error reading the history") {
      () async throws -> (pairs: [KVPair], index: UInt64) in
      if invocation[recurse] { return try await kv.snapshot(prefix: key, at: index, options) }
      if let index { return (try await kv.get(key, at: index, options).map { [$0] } ?? [], index) }
      let current = try await kv.get(key, options)
      return (current.value.map { [$0] } ?? [], current.metadata.index)
    }
    return (Dictionary(found.pairs.map { ($0.key.wireBytes, $0) }) { $1 }, found.index)
  }

  // MARK: rollback

  private static let target = Flag<UInt64?>.optionalUInt("to", "The index to go back to; required.")
  private static let unchangedSince = Flag<UInt64?>.optionalUInt(
    "unchanged-since", "Change nothing if one of the keys has changed after this index.")
  private static let dryRun = Flag.bool("dry-run", "Only list what would change.")
  private static let skipPurged = Flag.bool(
    "skip-purged", "With -recurse, leave the keys whose value at that index was purged.")

  static var rollback: Command {
    Command(
      usage: "Usage: consul kv rollback [options] KEY_OR_PREFIX",
      about: """
        Gives a key, or all keys with a prefix, the values that they had at an index: all of them, or none. Keys that
        did not exist then are deleted. Under a prefix, keys that belong to a session or have a TTL are skipped.

            $ consul kv rollback -to=844 redis/config/maxconns
            $ consul kv rollback -recurse -to=844 -unchanged-since=910 redis/
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [dryRun.any, recurse.any, skipPurged.any, target.any, unchangedSince.any]
    ) { invocation in
      let key = try selectedKey(invocation)
      let index = try required(target, invocation)
      let kv = try invocation.client().kv
      let result = try await explaining("Error! Did not roll back \(key)") {
        try await kv.rollBack(
          key, recurse: invocation[recurse], to: index, unchangedSince: invocation[unchangedSince],
          dryRun: invocation[dryRun], skippingPurged: invocation[skipPurged])
      }
      for (verb, keys) in [("restore", result.restored), ("delete", result.deleted), ("skip", result.skipped)] {
        for key in keys { invocation.console.out("\(verb) \(key)") }
      }
      if result.restored.isEmpty, result.deleted.isEmpty {
        invocation.console.out("Nothing to roll back: \(key)")
      } else if invocation[dryRun] {
        invocation.console.out("Nothing was changed (-dry-run)")
      } else {
        invocation.console.out("Success! Rolled back to index \(index): \(key)")
      }
      return 0
    }
  }

  // MARK: purge

  static var purge: Command {
    Command(
      usage: "Usage: consul kv purge [options] KEY_OR_PREFIX",
      about: """
        Removes the former values of a key, or of all keys with a prefix, from the history of every server. The current
        value stays, and so does who changed the key and when.

            $ consul kv purge db/password
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [recurse.any]
    ) { invocation in
      let key = try selectedKey(invocation)
      let kv = try invocation.client().kv
      if key.hasSuffix("/"), !invocation[recurse] {
        throw CommandFailure("Error! Did not purge \(key): add -recurse for the keys below it")
      }
      let matches = try await explaining("Error! Did not purge \(key)") {
        try await kv.purgeHistory(key, recurse: invocation[recurse])
      }
      guard matches else {
        let advice = invocation[recurse] ? "check the prefix" : "check the name, or add -recurse for a prefix"
        invocation.console.warn("Nothing to purge: there is no key \(key), and no history of one; \(advice)")
        return 0
      }
      invocation.console.out("Success! Purged the former values of: \(key)")
      return 0
    }
  }
}

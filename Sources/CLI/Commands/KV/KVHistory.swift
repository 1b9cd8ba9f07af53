import ConsulClient
import Model

/// The commands about the past of keys.
extension KVCommands {
  private static let recurse = Flag.bool("recurse", "Apply to all keys with the given prefix.")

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

  private static let before = Flag<UInt64?>.optionalUInt("before", "List only changes before this index.")
  private static let limit = Flag.int("limit", default: 50, "Maximum number of changes to list.")
  private static let format = ReportFormat.flag

  static var history: Command {
    Command(
      usage: "Usage: consul kv history [options] KEY_OR_PREFIX",
      about: """
        Lists the versions of a key, or the changes to all keys with a prefix, newest first.

            $ consul kv history redis/config/maxconns
            $ consul kv history -recurse redis/

        The kv_history option of the servers sets how long they keep these changes.
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [before.any, format.any, limit.any, recurse.any]
    ) { invocation in
      let key = try selectedKey(invocation)
      let isJSON = try ReportFormat.isJSON(named: invocation[format])
      let page = try await invocation.withClient("Error reading the history") {
        try await $0.kv.history(
          key, recurse: invocation[recurse], before: invocation[before], limit: invocation[limit],
          invocation.queryOptions)
      }
      if isJSON {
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

  private static let from = Flag<UInt64?>.optionalUInt("from", "Earlier index to compare (required).")
  private static let until = Flag<UInt64?>.optionalUInt("to", "Later index to compare. Defaults to the current state.")

  static var diff: Command {
    Command(
      usage: "Usage: consul kv diff [options] KEY_OR_PREFIX",
      about: """
        Shows how a key, or all keys with a prefix, changed between two indexes. The output is a unified diff.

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

  private static let target = Flag<UInt64?>.optionalUInt("to", "Index to roll back to (required).")
  private static let unchangedSince = Flag<UInt64?>.optionalUInt(
    "unchanged-since", "Change nothing if any of the keys has changed after this index.")
  private static let dryRun = Flag.bool("dry-run", "List what would change, but write nothing.")
  private static let skipPurged = Flag.bool(
    "skip-purged", "With -recurse, skip the keys whose value at the -to index has been purged.")

  static var rollback: Command {
    Command(
      usage: "Usage: consul kv rollback [options] KEY_OR_PREFIX",
      about: """
        Restores the value that a key, or each key with a prefix, had at an index. Keys that did not exist at that
        index are deleted. The rollback is atomic: either all keys change, or none.

            $ consul kv rollback -to=844 redis/config/maxconns
            $ consul kv rollback -recurse -to=844 -unchanged-since=910 redis/

        With -recurse, keys that belong to a session or have a TTL are skipped.
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [dryRun.any, recurse.any, skipPurged.any, target.any, unchangedSince.any]
    ) { invocation in
      let key = try selectedKey(invocation)
      let index = try required(target, invocation)
      let result = try await invocation.withClient("Error! Did not roll back \(key)") {
        try await $0.kv.rollBack(
          key, recurse: invocation[recurse], to: index, unchangedSince: invocation[unchangedSince],
          dryRun: invocation[dryRun], skippingPurged: invocation[skipPurged])
      }
      for (verb, keys) in [("restore", result.restored), ("delete", result.deleted), ("skip", result.skipped)] {
        for key in keys { invocation.console.out("\(verb) \(key)") }
      }
      if result.restored.isEmpty, result.deleted.isEmpty {
        invocation.console.out("Nothing to roll back: \(key)")
        if result.skipped.isEmpty {
          invocation.console.err(
            "Nothing has changed since index \(index). For -to, use the index of the version that you want back.")
        }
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
        Removes the former values of a key, or of all keys with a prefix, from the history on every server.

            $ consul kv purge db/password

        The current value is kept. The history also still shows who changed the key and when.
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [recurse.any]
    ) { invocation in
      let key = try selectedKey(invocation)
      let kv = try invocation.client().kv
      if key.hasSuffix("/"), !invocation[recurse] {
        throw CommandFailure("Error! Did not purge \(key): add -recurse to purge the keys under this prefix")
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

/// `consul kv …`: the key/value store.
enum KVCommands {
  static let group = CommandGroup(
    usage: "Usage: consul kv <subcommand> [options] [args]",
    about: """
      Reads, writes and lists entries of the key/value store.

      Write the entry "redis/config/maxconns", read it, and delete it:

          $ consul kv put redis/config/maxconns 25
          $ consul kv get redis/config/maxconns
          $ consul kv delete redis/config/maxconns

      Show an entry with its metadata:

          $ consul kv get -detailed redis/config/maxconns

      For the options of a subcommand, use -h.
      """,
    entries: [
      .command("delete", "Deletes entries from the KV store") { delete.offering(.keys) },
      .command("diff", "Shows how entries have changed since an index") { diff.offering(.keys) },
      .command("export", "Exports a tree of the KV store as JSON") { export.offering(.keys) },
      .command("get", "Reads or lists entries of the KV store") { get.offering(.keys) },
      .command("history", "Lists who changed entries, and when") { history.offering(.keys) },
      .command("import", "Imports a tree from JSON into the KV store") { `import` },
      .command("purge", "Removes former values from the history") { purge.offering(.keys) },
      .command("put", "Writes an entry of the KV store") { put.offering(.keys) },
      .command("rollback", "Restores the values that entries had at an earlier index") { rollback.offering(.keys) },
    ])

  /// Keys do not start with a slash, so a leading one is dropped.
  static func key(_ argument: String?) -> String {
    String((argument ?? "").drop { $0 == "/" })
  }
}

import ConsulClient

extension KVCommands {
  private static let checkAndSet = Flag.bool("cas", "Delete the key only if its modify index is -modify-index.")
  private static let modifyIndex = Flag.uint("modify-index", "Expected modify index for -cas, greater than 0.")
  private static let recurse = Flag.bool("recurse", "Delete all keys with the given prefix.")

  static var delete: Command {
    Command(
      usage: "Usage: consul kv delete [options] KEY_OR_PREFIX",
      about: """
        Deletes a key, or all keys with a prefix. Succeeds if the key does not exist.

            $ consul kv delete redis/config/maxconns
            $ consul kv delete -recurse redis/
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [checkAndSet.any, modifyIndex.any, recurse.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 1)
      let key = key(invocation.arguments.first)
      let isTree = invocation[recurse]
      guard !key.isEmpty || isTree else { throw CommandFailure("Error! Missing KEY argument") }
      let condition = try condition(invocation)
      let kv = try invocation.client().kv
      if isTree {
        try await explaining("Error! Did not delete prefix \(key)") { try await kv.delete(prefix: key) }
        invocation.console.out("Success! Deleted keys with prefix: \(key)")
        return 0
      }
      let deleted = try await explaining("Error deleting key \(key)") { try await kv.delete(key, if: condition) }
      guard deleted else { throw CommandFailure("Error! Did not delete key \(key): CAS failed") }
      invocation.console.out("Success! Deleted key: \(key)")
      let folder = key.hasSuffix("/") ? key : key + "/"
      if (try? await invocation.impatientClient(.seconds(2)).kv.keys(prefix: folder, separator: "/"))?.value.isEmpty
        == false
      {
        invocation.console.warn("The keys below \(folder) are still there. To delete them, add -recurse.")
      }
      return 0
    }
  }

  private static func condition(_ invocation: Invocation) throws -> KeyValueStore.Condition {
    let index = invocation[modifyIndex]
    guard invocation[checkAndSet] else {
      guard index == 0 else { throw CommandFailure("-modify-index is only checked with -cas: add -cas") }
      return .none
    }
    guard !invocation[recurse] else { throw CommandFailure("-cas works on a single key: remove -recurse") }
    guard index != 0 else {
      throw CommandFailure(
        "-cas needs the key's current index as -modify-index: \"consul kv get -detailed\" shows it")
    }
    return .index(index)
  }
}

import ConsulClient
import Model

extension KVCommands {
  private static let acquire = Flag.bool(
    "acquire", "Lock the key with -session, and write only if no other session holds it.")
  private static let isBase64 = Flag.bool("base64", "Decode the data from base64.")
  private static let checkAndSet = Flag.bool(
    "cas", "Write only if the key's modify index is -modify-index.")
  private static let flags = Flag.uint("flags", "Unsigned integer to store with the value, for use by applications.")
  private static let modifyIndex = Flag.uint(
    "modify-index", "Expected modify index for -cas; 0 if the key must not exist.")
  private static let release = Flag.bool(
    "release", "Unlock the key, which -session must hold, and write it.")
  private static let session = Flag.string("session", "Session id for -acquire and -release.")
  private static let timeToLive = Flag<GoDuration?>.optionalDuration(
    "ttl", "Delete the key after this time, unless it is written again.")

  static var put: Command {
    Command(
      usage: "Usage: consul kv put [options] KEY [DATA]",
      about: """
        Writes data to a key, which is created if it does not exist.

            $ consul kv put redis/config/maxconns 25

        Read the data from a file with "@", or from standard input with "-":

            $ consul kv put app/settings @settings.json
            $ command | consul kv put app/settings -

        Update a key only if its modify index is still 844:

            $ consul kv put -cas -modify-index=844 redis/config/maxconns 30
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [
        acquire.any, isBase64.any, checkAndSet.any, flags.any, modifyIndex.any, release.any, session.any,
        timeToLive.any,
      ],
      run: runPut)
  }

  private static func runPut(_ invocation: Invocation) async throws -> Int32 {
    guard let key = invocation.arguments.first else { throw CommandFailure("Error! Missing KEY argument") }
    guard invocation.arguments.count <= 2 else {
      throw CommandFailure("Error! Too many arguments (expected 1 or 2, got \(invocation.arguments.count))")
    }
    let locks = invocation[acquire] || invocation[release]
    guard !locks || !invocation[session].isEmpty else {
      throw CommandFailure("Error! Locks belong to a session: pass its id as -session")
    }
    let pair = KVPair(key: key, value: try value(invocation), flags: invocation[flags])
    let condition = condition(invocation)
    let kv = try invocation.client().kv
    let written = try await explaining("Error! Failed writing data") {
      guard let lifetime = invocation[timeToLive] else { return try await kv.put(pair, if: condition) }
      return try await kv.put(pair, expiringAfter: lifetime.duration, if: condition)
    }
    let verdict = verdict(condition, key: key)
    guard written else { throw CommandFailure(verdict.failure) }
    invocation.console.out("\(verdict.success)")
    return 0
  }

  private static func value(_ invocation: Invocation) throws -> [UInt8] {
    guard invocation.arguments.count > 1 else { return [] }
    let data: [UInt8]
    do {
      // Base64 data is text; any other value is raw bytes.
      let argument = invocation.arguments[1]
      data = try invocation[isBase64] ? invocation.text(of: argument) : invocation.data(of: argument)
    } catch {
      throw CommandFailure("Error! Failed to read file: \(error)")
    }
    guard invocation[isBase64] else { return data }
    switch Base64.decode(String(decoding: data, as: UTF8.self)) {
    case .success(let decoded): return decoded
    case .failure(let error): throw CommandFailure("Error! Cannot base 64 decode data: \(error)")
    }
  }

  private static func condition(_ invocation: Invocation) -> KeyValueStore.Condition {
    if invocation[checkAndSet] { return .index(invocation[modifyIndex]) }
    if invocation[acquire] { return .acquire(session: invocation[session]) }
    if invocation[release] { return .release(session: invocation[session]) }
    return .none
  }

  private static func verdict(_ condition: KeyValueStore.Condition, key: String) -> (success: String, failure: String) {
    let written = "Success! Data written to: \(key)"
    return switch condition {
    case .none: (written, "Error! Did not write to \(key)")
    case .index(0):
      (written, "Error! Did not write to \(key): CAS failed: the key exists, and -modify-index=0 only creates keys")
    case .index: (written, "Error! Did not write to \(key): CAS failed")
    case .acquire: ("Success! Lock acquired on: \(key)", "Error! Did not acquire lock")
    case .release: ("Success! Lock released on: \(key)", "Error! Did not release lock")
    }
  }
}

import Logging
import Model
import ProconsulAgentConfiguration
import ProconsulEnrollment
import ProconsulTelemetry
import Synchronization

/// The gossip encryption keys of an agent's pools, persisted in keyring files. Gossip changes them, or the servers do
/// if the machine is enrolled.
final class KeyringStore: Sendable {
  /// In base64, the primary key first; empty without encryption.
  private struct State {
    var local: [String]
    /// For the WAN pool; nil on client agents.
    var remote: [String]?
    var verifiesIncoming: Bool
    var verifiesOutgoing: Bool
    /// Whether the keys are managed by enrollment.
    var areManaged = false
  }

  private let state: Mutex<State>
  private let saving = Mutex(())
  /// `<data_dir>/serf`; nil to persist nothing.
  private let directory: String?

  /// Persisted keys take precedence over the configured one, which is only the initial key.
  ///
  /// - Throws: `AgentError` for an unreadable or invalid file.
  init(_ configuration: RuntimeConfiguration, dataDirectory: String?) throws(AgentError) {
    let isKept = !configuration.encryption.disableKeyringFile
    directory = isKept ? dataDirectory.map { "\($0)/serf" } : nil
    let configured = configuration.encryption.key.isEmpty ? [] : [configuration.encryption.key]
    let local = try Self.load(directory, Self.localName) ?? configured
    let remote = configuration.isServer ? try Self.load(directory, Self.remoteName) ?? configured : nil
    let encryption = configuration.encryption
    state = Mutex(
      State(
        local: local, remote: remote, verifiesIncoming: encryption.verifyIncoming,
        verifiesOutgoing: encryption.verifyOutgoing))
    for (name, ring) in [(Self.localName, local), (Self.remoteName, remote ?? [])] {
      warn(of: configuration.encryption.key, ring, name)
    }
    try save()
  }

  private static let localName = "local.keyring"
  private static let remoteName = "remote.keyring"

  /// An operator who changes `encrypt` expects the new key to be used.
  private func warn(of key: String, _ ring: [String], _ name: String) {
    guard let directory, !key.isEmpty, let primary = ring.first, primary != key else { return }
    LogOutput.logger("agent.keyring").warning(
      """
      ignoring `encrypt`: the keyring has another primary key. Change keys with `consul keyring`, or delete the keyring file to \
      start with the configured key. On an enrolled machine, remove `encrypt`
      """, metadata: ["file": "\(directory)/\(name)"])
  }

  private static func load(_ directory: String?, _ name: String) throws(AgentError) -> [String]? {
    guard let directory, let text = try SmallFile.read("\(directory)/\(name)") else { return nil }
    guard case .array(let elements)? = try? Dynamic(json: Array(text.utf8)) else {
      throw .damagedFile(path: "\(directory)/\(name)", reason: "not a list of keys")
    }
    let keys = elements.compactMap(\.string)
    guard keys.count == elements.count, !keys.isEmpty, keys.allSatisfy({ GossipKey.bytes($0) != nil }) else {
      throw .damagedFile(path: "\(directory)/\(name)", reason: "not a list of keys")
    }
    return keys
  }

  /// Both pools may change at the same time, each on its own thread. The last one writes the latest state.
  private func save() throws(AgentError) {
    try saving.withLock { _ in Result { () throws(AgentError) in try write() } }.get()
  }

  private func write() throws(AgentError) {
    guard let directory else { return }
    let (local, remote) = state.withLock { ($0.local, $0.remote) }
    for (name, ring) in [(Self.localName, Optional(local)), (Self.remoteName, remote)] {
      guard let ring, !ring.isEmpty else { continue }
      try DataDirectory.make(directory)
      let text = Dynamic.array(ring.map { .string($0) }).json
      try SmallFile.replace("\(directory)/\(name)", with: text)
    }
  }

  /// The keys of a pool, primary first.
  func keys(wan: Bool) -> [[UInt8]] {
    state.withLock { (wan ? $0.remote : $0.local) ?? [] }.compactMap { GossipKey.bytes($0) }
  }

  /// The primary key of a pool in base64; nil without encryption.
  func primaryKey(wan: Bool) -> String? { state.withLock { (wan ? $0.remote : $0.local)?.first } }

  /// The keys of the LAN pool, and how strictly all pools use their keys.
  var gossipKeys: GossipKeys {
    state.withLock { state in
      var gossip = GossipKeys()
      gossip.keys = state.local.map { Secret($0) }
      gossip.verifiesIncoming = state.verifiesIncoming
      gossip.verifiesOutgoing = state.verifiesOutgoing
      return gossip
    }
  }

  var areManaged: Bool { state.withLock { $0.areManaged } }

  /// Installs the keys of a grant in all pools.
  ///
  /// - Parameter areManaged: false while the operator still manages the keys. In that case, only an agent without a key
  ///   installs them.
  func take(_ gossip: GossipKeys, areManaged: Bool) {
    let keys = gossip.keys.map(\.revealed)
    let isNew = state.withLock { state in
      guard !keys.isEmpty, areManaged || state.local.isEmpty else { return false }
      let before = (state.local, state.remote)
      state = State(
        local: keys, remote: state.remote.map { _ in keys }, verifiesIncoming: gossip.verifiesIncoming,
        verifiesOutgoing: gossip.verifiesOutgoing, areManaged: areManaged)
      return before != (state.local, state.remote)
    }
    // `enrollment.json` has these keys, too, so a failure does not matter for the next start.
    if isNew { _ = saveAndLog() }
  }

  /// Persists the changed keys of a pool.
  ///
  /// - Returns: the error, or nil on success.
  func changed(_ keys: [String], wan: Bool) -> String? {
    state.withLock { state in
      if wan { state.remote = keys } else { state.local = keys }
    }
    return saveAndLog()
  }

  private func saveAndLog() -> String? {
    do throws(AgentError) {
      try save()
      return nil
    } catch {
      LogOutput.logger("agent.keyring").error("failed to persist the keyring", metadata: ["error": "\(error)"])
      return "Failed to write keyring file: \(error)"
    }
  }
}

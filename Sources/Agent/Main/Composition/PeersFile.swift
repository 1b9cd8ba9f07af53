import Logging
import Model
import ProconsulRaft
import ProconsulTelemetry

/// `<data_dir>/raft/peers.json`: the Raft configuration an operator sets after a permanent loss of quorum. It is read once, at
/// the next start, and removed.
struct PeersFile {
  enum Failure: Error, Equatable, CustomStringConvertible {
    case notJSON(String)
    case notAList
    /// `index` counts from 0.
    case missing(field: String, index: Int)
    case wrongType(field: String, index: Int)

    var description: String {
      switch self {
      case .notJSON(let reason): reason
      case .notAList: "not a list of servers"
      case .missing(let field, let index): "server \(index) has no \(field)"
      case .wrongType(let field, let index): "\(field) of server \(index) has the wrong type"
      }
    }
  }

  private let directory: String

  init(dataDirectory: String) { directory = "\(dataDirectory)/raft" }

  private var path: String { "\(directory)/peers.json" }
  private var informationPath: String { "\(directory)/peers.info" }

  /// Parses the list of servers.
  static func parse(_ text: String) throws(Failure) -> RaftConfiguration {
    let value: Dynamic
    do throws(JSONError) {
      value = try Dynamic(json: Array(text.utf8))
    } catch {
      throw .notJSON(error.description(in: Array(text.utf8)))
    }
    guard case .array(let elements) = value else { throw .notAList }
    var servers: [RaftServer] = []
    for (index, element) in elements.enumerated() {
      guard case .object(let members) = element else { throw .wrongType(field: "the entry", index: index) }
      let id = try string("id", members, index)
      let address = try string("address", members, index)
      var suffrage = RaftServer.Suffrage.voter
      switch Self.member("non_voter", members) {
      case nil, .null?, .bool(false)?: break
      case .bool(true)?: suffrage = .nonVoter
      default: throw .wrongType(field: "non_voter", index: index)
      }
      servers.append(RaftServer(id: id, address: address, suffrage: suffrage))
    }
    return RaftConfiguration(servers: servers)
  }

  /// Names are case-insensitive: operators know them from the API, which capitalises them.
  private static func member(_ name: String, _ members: DynamicObject) -> Dynamic? {
    members.members.last { $0.key.lowercased() == name }?.value
  }

  private static func string(_ name: String, _ members: DynamicObject, _ index: Int) throws(Failure) -> String {
    guard let value = member(name, members) else { throw .missing(field: name, index: index) }
    guard case .string(let text) = value else { throw .wrongType(field: name, index: index) }
    return text
  }

  /// Recovers from the file, if there is one.
  ///
  /// - Parameter recover: Applies the new configuration to the stored state.
  /// - Throws: `AgentError.storage`. The file is kept then.
  func consume(isFirstStart: Bool, _ recover: (RaftConfiguration) throws(RaftError) -> Void) throws(AgentError) {
    try DataDirectory.make(directory)
    let stored = try SmallFile.read(informationPath)
    if stored == nil {
      // It belongs to an old release of Consul, which read it at every start.
      if isFirstStart, try SmallFile.read(path) != nil {
        SmallFile.remove(path)
        LogOutput.logger("agent.server").info("deleted a peers.json file from before the first start")
      }
      try SmallFile.replace(informationPath, with: Self.information, mode: 0o644)
    } else if stored != Self.information {
      // Outdated instructions must not keep a server with a full disk from starting.
      try? SmallFile.replace(informationPath, with: Self.information, mode: 0o644)
    }
    guard let text = try SmallFile.read(path) else { return }
    let logger = LogOutput.logger("agent.server")
    logger.warning("found peers.json file, recovering Raft configuration...", metadata: ["path": "\(path)"])
    let configuration: RaftConfiguration
    do throws(Failure) {
      configuration = try Self.parse(text)
    } catch {
      throw .damagedFile(path: path, reason: "\(error)")
    }
    do throws(RaftError) {
      try recover(configuration)
    } catch {
      let advice =
        error == .nothingToRecover
        ? ". Delete \(path): this server then gets the state from the recovered ones. If none has a state, restore a backup"
        : ""
      throw .storage("recovery failed: \(error)\(advice)")
    }
    SmallFile.remove(path)
    logger.info(
      "deleted peers.json file after successful recovery", metadata: ["servers": "\(configuration.servers.count)"])
  }

  /// The instructions for operators in peers.info.
  private static let information = """
    After a permanent loss of quorum, the remaining servers can recover with a file peers.json.

    1. Stop all remaining servers. One whose data directory was emptied does not count: it joins afterwards.
    2. On each of them, create the same file peers.json in this directory, with a list of the remaining servers:

         [
           {"id": "adf4238a-882b-9ddc-4a9d-5b6758e4159e", "address": "10.1.0.1:8300", "non_voter": false},
           {"id": "8b6dda82-3103-11e7-93ae-92361f002671", "address": "10.1.0.2:8300", "non_voter": false}
         ]

       id: the content of the file node-id in the server's data directory.
       address: host and port of server RPC (8300).
       non_voter: true for a server without a vote; optional.
    3. Start all of them. Each server applies its log up to any damage, including uncommitted entries, and deletes
       the file. A server with a damaged log waits for all listed voters, so that a longer log wins.

    The recovered cluster gets a new ID. A lost server that returns with later entries cannot join it. These entries
    may be acknowledged writes: `consul operator diagnose` says how to save them before you empty its data directory.

    While a majority of servers is alive, remove a dead server with `consul operator raft remove-peer` instead.
    The file is read only at startup. If you have missed a server, repeat the steps for all.

    """
}

/// Why an agent cannot start or keep running.
package enum AgentError: Error, Equatable, CustomStringConvertible {
  /// The system does not allow the agent to read or write it.
  case unusableFile(path: String, reason: String)
  /// It can be read, but its content is invalid.
  case damagedFile(path: String, reason: String)
  case invalidNodeID(String)
  /// The data directory is in use by another process, or cannot be used for another reason.
  case storage(String)
  /// A socket cannot be opened. `option` changes its address or port.
  case listen(what: String, address: String, option: String, reason: String)
  case configuration(String)

  package var description: String {
    switch self {
    case .unusableFile(let path, let reason): "cannot use \(path): \(reason)"
    case .damagedFile(let path, let reason): "cannot use \(path): \(reason). \(Self.remedy(path))"
    case .invalidNodeID(let id): "node_id is not a UUID: \(Self.problem(id))"
    case .storage(let reason): reason
    case .listen(let what, let address, let option, let reason):
      "cannot listen on \(address) for \(what) (`\(option)`): \(reason)"
    case .configuration(let reason): reason
    }
  }

  /// Why a text is not a valid node id.
  static func problem(_ id: String) -> String {
    id.utf8.count == 36 ? "uuid is improperly formatted" : "uuid string is wrong length"
  }

  /// How an operator can repair a damaged file. Most are the agent's own, in its data directory.
  private static func remedy(_ path: String) -> String {
    switch path.split(separator: "/").last {
    case "node-id":
      "Write the node id from `consul members -detailed` into it, or delete the file to get a new id"
    case "local.keyring", "remote.keyring":
      "Write the keys from `consul keyring -list` on another agent into it, as a JSON list with the primary key first, or delete"
        + " the file to start with the `encrypt` key"
    case "acl-tokens.json":
      "Correct it, or delete it and set the agent's tokens again with `consul acl set-agent-token`"
    case "enrollment.json":
      "Replace it with a good copy, or delete it and follow \"Lost files\" on the Enrollment page of the manual"
    case "peers.json": "Correct it as described in peers.info beside it, or delete it to start without recovery"
    default: "Correct it, or replace it with a good copy"
    }
  }
}

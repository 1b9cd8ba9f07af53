import Basics
import Crypto
import Model
import ProconsulAgentConfiguration
import ProconsulSystem

/// The node id, which persists with the data directory.
enum NodeIdentity {
  static func load(for configuration: RuntimeConfiguration, dataDirectory: String?) throws(AgentError) -> String {
    try load(configured: configuration.nodeID, dataDirectory: dataDirectory, usesHost: !configuration.disableHostNodeID)
  }

  /// The configured id, else the one in `<data_dir>/node-id`, else a new one, which is saved there.
  ///
  /// - Parameters:
  ///   - dataDirectory: Nil to persist nothing.
  ///   - usesHost: Derive a new id from the machine, so that it is stable without a data directory.
  /// - Throws: `AgentError` for a file that cannot be read or written or contains no id, `.invalidNodeID` for a malformed
  ///   configured id.
  static func load(configured: String, dataDirectory: String?, usesHost: Bool = false) throws(AgentError) -> String {
    if !configured.isEmpty {
      guard Identifier.isValid(configured) else { throw .invalidNodeID(configured) }
      if let dataDirectory { try SmallFile.replace("\(dataDirectory)/node-id", with: configured) }
      return configured.lowercased()
    }
    func new() -> String { usesHost ? hostID() ?? Identifier.random() : Identifier.random() }
    guard let dataDirectory else { return new() }
    let path = "\(dataDirectory)/node-id"
    if let kept = try SmallFile.read(path) {
      let id = kept.filter { !$0.isWhitespace }.lowercased()
      guard Identifier.isValid(id) else {
        throw .damagedFile(path: path, reason: "it contains no valid node id (\(AgentError.problem(id)))")
      }
      return id
    }
    let id = new()
    try SmallFile.replace(path, with: id)
    return id
  }

  /// An id derived from the machine's id by a one-way hash; nil for machines without one.
  ///
  /// - Parameter sources: files with the machine's id, in order of preference.
  static func hostID(_ sources: [String] = HostMachine.identifierFiles) -> String? {
    for source in sources {
      guard let text = try? SmallFile.read(source) else { continue }
      let id = text.filter { !$0.isWhitespace }.lowercased()
      guard !id.isEmpty else { continue }
      return Identifier.text(digits: Hexadecimal.text(SHA512.hash(data: Array(id.utf8)).prefix(16)))
    }
    return nil
  }

  /// The host name, for agents without a configured name.
  static var hostName: String { HostMachine.name ?? "localhost" }
}

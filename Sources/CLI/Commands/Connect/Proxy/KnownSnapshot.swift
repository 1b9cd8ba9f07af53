import Model
import ProconsulProxySpec

/// The last snapshot that a proxy has received from its agent, whole or as changes.
struct KnownSnapshot {
  struct Mismatch: Error, CustomStringConvertible {
    let description = "the agent sent changes that do not fit the configuration; requesting all of it"
  }

  private(set) var snapshot = ProxySnapshot()
  /// "" asks the agent for a whole snapshot.
  private(set) var hash = ""

  /// - Parameter since: for a response with changes, the hash that they apply to.
  /// - Returns: the clusters whose endpoints have changed; nil if anything may have.
  mutating func take(_ body: [UInt8], hash new: String, since: String?) throws -> [ProxyCluster]? {
    let former = exchange(&hash, with: "")
    guard let since else {
      snapshot = try ProxySnapshot(json: body)
      hash = new
      return nil
    }
    guard !former.isEmpty, since == former, let changed = snapshot.apply(try SnapshotChanges(json: body)) else {
      throw Mismatch()
    }
    hash = new
    return changed
  }
}

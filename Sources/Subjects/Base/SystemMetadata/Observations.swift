package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// Updates the observations: the data that the leader keeps from agents' reports, such as the last use of a token.
///
/// Observations are system metadata entries, which Consul and earlier releases preserve without understanding them. No
/// decision depends on them, so a server may skip this command, and the state comparison leaves them out.
package struct ObservationUpdate: Record, RecordCommand {
  package static let commandType = CommandType(57, feature: nil, isIgnorable: true)
  static let keyPrefix = "proconsul-observation/"

  /// The new values by key. An empty value removes the observation.
  package var values = StringMap()

  package init() {}

  /// Changes no index, since no query waits for observations.
  package func apply(to transaction: inout StateTransaction) -> CommandResult {
    for (key, value) in values.map({ ($0.key, $0.value) }) {
      let entry = SystemMetadataEntry(observation: key, value: value, index: transaction.index)
      transaction.tables.systemMetadata.remove(.of(entry.key), owner: transaction.owner)
      if let key = TokenUseRow.key(ofObservation: key) {
        transaction.tables.tokenUses.remove(key, owner: transaction.owner)
      }
      if let row = TokenUseRow(entry) {
        transaction.tables.tokenUses.put(row, owner: transaction.owner)
      } else if !value.isEmpty {
        transaction.tables.systemMetadata.put(Row(entry), owner: transaction.owner)
      }
    }
    return .done
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(.operatorWrite)]
  }

  package static let schema = Schema<ObservationUpdate>("ObservationUpdate") { $0.field("Values", \.values) }
}

extension SystemMetadataEntry {
  init(observation key: String, value: String, index: UInt64) {
    self.init()
    self.key = ObservationUpdate.keyPrefix + key
    self.value = Secret(value)
    createIndex = index
    modifyIndex = index
  }
}

extension StateSnapshot {
  package typealias Observation = (key: String, value: String, index: UInt64)

  /// Keys are not case-sensitive.
  package func observation(_ key: String) -> Observation? {
    let use = TokenUseRow.key(ofObservation: key).flatMap { tables.tokenUses[$0] }
    return (use.map { Row($0.metadataEntry) } ?? systemMetadata(ObservationUpdate.keyPrefix + key)).map(
      Self.observation)
  }

  /// The observations whose keys have a prefix, in key order, without the `lastUses` of tokens.
  ///
  /// - Parameter start: the first key to include.
  package func observations(prefix: String, from start: String = "") -> some Sequence<Observation> {
    let prefix = ObservationUpdate.keyPrefix + prefix
    return tables.systemMetadata.rows.values(from: .of(max(prefix, ObservationUpdate.keyPrefix + start))).lazy
      .prefix { $0.value.key.hasPrefix(prefix) }.map(Self.observation)
  }

  private static func observation(_ row: Row<SystemMetadataEntry>) -> Observation {
    (
      String(row.value.key.dropFirst(ObservationUpdate.keyPrefix.count)), row.value.value.revealed,
      row.value.modifyIndex
    )
  }
}

package import Model
import ProconsulMeshRules

// Values derived from the service mesh options.
extension RuntimeConfiguration {
  /// The config entries that a leader writes if they are missing.
  package func initialConfigEntries() throws(ConfigurationError) -> [ConfigEntry] {
    var entries: [ConfigEntry] = []
    for (index, body) in configEntriesToBootstrap.enumerated() {
      do throws(ConfigEntryError) {
        entries.append(try ConfigEntry(body: .object(body.members), blocks: true).prepared())
      } catch {
        throw .invalid("config_entries.bootstrap[\(index)]: \(error)")
      }
    }
    return entries
  }

  /// Whether this server reaches those of other datacenters through mesh gateways.
  package var federatesThroughGateways: Bool { connect.meshGatewayWANFederation && obstacleToGateways == nil }

  var obstacleToGateways: String? {
    if !join.wan.isEmpty { return "retry_join_wan is set" }
    let rpc = tls.internalRPC
    let isEquipped = !rpc.certFile.isEmpty && !(rpc.caFile.isEmpty && rpc.caPath.isEmpty)
    return isEquipped ? nil : "tls.internal_rpc has no CA and certificate"
  }

  /// Whether services may connect if no intention matches.
  package var allowsIntentionsByDefault: Bool {
    switch defaultIntentionPolicy {
    case "": !acl.enabled || acl.defaultPolicy == "allow"
    default: defaultIntentionPolicy == "allow"
    }
  }
}

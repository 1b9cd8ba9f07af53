import Model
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

  /// Whether services may connect if no intention matches.
  package var allowsIntentionsByDefault: Bool {
    switch defaultIntentionPolicy {
    case "": !acl.enabled || acl.defaultPolicy == "allow"
    default: defaultIntentionPolicy == "allow"
    }
  }
}

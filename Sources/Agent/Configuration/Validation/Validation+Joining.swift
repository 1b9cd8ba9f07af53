import Model
import ProconsulCloudJoin

extension Validation {
  /// Messages give the position of an entry, because its text may contain secrets.
  static func checkJoinEntries(_ configuration: RuntimeConfiguration, _ warnings: inout [String])
    throws(ConfigurationError)
  {
    let lists = [
      ("retry_join", configuration.join.lan), ("retry_join_wan", configuration.join.wan),
      ("primary_gateways", configuration.join.primaryGateways),
      ("auto_config.server_addresses", configuration.autoConfig.serverAddresses),
    ]
    for (option, entries) in lists {
      for (index, text) in entries.enumerated() {
        do throws(DiscoveryError) {
          guard case .query(let query) = try JoinEntry(text) else { continue }
          warnings += query.warnings.map { "\(option)[\(index)]: \($0)" }
        } catch {
          throw .invalid("\(option)[\(index)]: \(error)")
        }
      }
    }
  }
}

extension SettingValues {
  /// These settings with only plain addresses to join, and a warning if there were others. A query runs programs and sends this
  /// machine's credentials to an endpoint of its choice, so only the operator may write one. A template could expand to one.
  var withoutJoinQueries: (values: SettingValues, warnings: [String]) {
    var values = self
    var warnings: [String] = []
    for path in ["retry_join", "retry_join_wan", "primary_gateways", "auto_config.server_addresses"] {
      let entries = strings(path)
      let plain = entries.filter { entry in !entry.utf8.contains { $0 == UInt8(ascii: "=") || $0 == UInt8(ascii: "{") }
      }
      guard plain.count < entries.count else { continue }
      values[path] = .array(plain.map(Dynamic.string))
      warnings.append(
        """
        auto_config: ignoring entries of \(path) that are not plain addresses: provider= and exec= are accepted only \
        in this agent's own files and flags
        """)
    }
    return (values, warnings)
  }
}

import Model
import ProconsulMeshRules

extension AccessLogsConfig {
  /// The log that a filter keeps of each connection or request.
  func filterLog() throws(JSONError) -> Dynamic? {
    guard enabled else { return nil }
    return [["name": "Consul Listener Filter Log", "typedConfig": try envoyLogger()]]
  }

  /// The log of connections that no filter chain took.
  func listenerLog() throws(JSONError) -> Dynamic? {
    guard enabled, !disableListenerLogs else { return nil }
    return [
      [
        "name": "Consul Listener Log", "filter": ["responseFlagFilter": ["flags": ["NR"]]],
        "typedConfig": try envoyLogger(),
      ]
    ]
  }
}

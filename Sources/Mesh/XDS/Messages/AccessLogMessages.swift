import Model
import ProconsulMeshRules

extension AccessLogsConfig {
  /// The access log of a filter, with an entry per connection or request.
  func filterLog() throws(JSONError) -> Dynamic? {
    guard enabled else { return nil }
    return [["name": "Consul Listener Filter Log", "typedConfig": try envoyLogger()]]
  }

  /// The access log for connections that match no filter chain.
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

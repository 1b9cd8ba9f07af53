import Model

/// Tells how to declare that a service speaks HTTP.
func httpRemedy(for service: String) -> String {
  let entry = #"{"Kind": "service-defaults", "Name": \#(Dynamic.string(service).json), "Protocol": "http"}"#
  return "set its Protocol to http, http2 or grpc first. If it has no service-defaults yet, write \(entry)"
}

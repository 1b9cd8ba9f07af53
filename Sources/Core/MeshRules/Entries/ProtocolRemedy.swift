import Model

/// Tells how to declare that a service speaks HTTP. The suggested entry can be written as it stands.
func httpRemedy(for service: ServiceName) -> String {
  let place = [("Namespace", service.namespace), ("Partition", service.partition)].filter { $0.1 != Scope.defaultName }
  let fields = [("Kind", "service-defaults"), ("Name", service.name)] + place + [("Protocol", "http")]
  let entry = fields.map { "\"\($0.0)\": \(Dynamic.string($0.1).json)" }.joined(separator: ", ")
  return "set its Protocol to http, http2 or grpc first. If it has no service-defaults yet, write {\(entry)}"
}

import ProconsulCodec

/// The source of spans or metrics: a resource, in OpenTelemetry's terms.
package struct TelemetryOrigin: Sendable {
  let service: String
  let attributes: [(key: String, value: String)]

  package init(service: String, _ attributes: KeyValuePairs<String, String> = [:]) {
    self.service = service
    self.attributes = Array(attributes)
  }

  /// The envelope that the export requests of all OTLP signals share.
  func otlpRequest<Item>(_ items: [Item], _ write: (inout ProtobufWriter, Item) -> Void) -> [UInt8] {
    var request = ProtobufWriter()
    request.message(1) { group in
      group.message(1) { resource in
        resource.attribute(1, "service.name", service)
        for (key, value) in attributes { resource.attribute(1, key, value) }
      }
      group.message(2) { scope in
        for item in items { scope.message(2) { write(&$0, item) } }
      }
    }
    return request.bytes
  }
}

extension ProtobufWriter {
  /// A `KeyValue` with a text.
  mutating func attribute(_ number: UInt32, _ key: String, _ value: String) {
    message(number) { pair in
      pair.string(1, key)
      pair.message(2) { $0.string(1, value) }
    }
  }
}

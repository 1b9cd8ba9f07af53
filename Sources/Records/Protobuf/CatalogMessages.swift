// Protobuf layouts of the catalog records: `hashicorp.consul.internal.service` and `.common` (wire/protobuf.md).

extension Node: ProtobufMessage {
  public static let layout = ProtobufLayout<Node> {
    $0.field(1, \.id)
    $0.field(2, \.node)
    $0.field(3, \.address)
    $0.field(4, \.datacenter)
    $0.field(5, \.taggedAddresses)
    $0.field(6, \.meta)
    $0.indexes(7, \.createIndex, \.modifyIndex)
    $0.field(8, \.partition)
    $0.field(9, \.peerName)
    $0.field(10, \.locality)
  }
}

extension Locality: ProtobufMessage {
  public static let layout = ProtobufLayout<Locality> {
    $0.field(1, \.region)
    $0.field(2, \.zone)
  }
}

extension ServiceAddress: ProtobufMessage, ProtobufMapValue {
  public static let layout = ProtobufLayout<ServiceAddress> {
    $0.field(1, \.address)
    $0.field(2, \.port)
  }

  public func writeValue(_ writer: inout ProtobufWriter) { write(2, &writer) }
  public mutating func readValue(_ reader: inout ProtobufReader) throws(ProtobufError) { try read(&reader) }
}

/// A weight that the message omits is 0, not the default of 1.
extension Weights: ProtobufMessage {
  public static let layout = ProtobufLayout<Weights> {
    $0.field(1, \.passing)
    $0.field(2, \.warning)
  }

  public mutating func read(_ reader: inout ProtobufReader) throws(ProtobufError) {
    passing = 0
    warning = 0
    var inner = try reader.message()
    try merge(&inner)
  }
}

extension CheckServiceNode: ProtobufMessage {
  public static let layout = ProtobufLayout<CheckServiceNode> {
    $0.field(1, \.node)
    $0.field(2, \.service)
    $0.field(3, \.checks)
  }
}

// Services and their parts declare their field numbers in their schemas.

extension NodeService: ProtobufMessage { public static let layout = schema.message }
extension ServiceDefinition: ProtobufMessage { public static let layout = schema.message }
extension ServicePort: ProtobufMessage { public static let layout = schema.message }
extension ServiceConnect: ProtobufMessage { public static let layout = schema.message }
extension PeeringServiceMeta: ProtobufMessage { public static let layout = schema.message }
extension ConnectProxyConfig: ProtobufMessage { public static let layout = schema.message }
extension Upstream: ProtobufMessage { public static let layout = schema.message }
extension MeshGatewayConfig: ProtobufMessage { public static let layout = schema.message }
extension ExposeConfig: ProtobufMessage { public static let layout = schema.message }
extension ExposePath: ProtobufMessage { public static let layout = schema.message }
extension TransparentProxyConfig: ProtobufMessage { public static let layout = schema.message }
extension AccessLogsConfig: ProtobufMessage { public static let layout = schema.message }
extension EnvoyExtension: ProtobufMessage { public static let layout = schema.message }

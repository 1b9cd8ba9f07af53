import Model
import ProconsulGRPC
import ProconsulXDS

/// A request of state-of-the-world xDS (envoy.service.discovery.v3), limited to the fields used here. It lists all names
/// of one type that the client wants, and may accept or reject a response.
struct DiscoveryRequest: ProtobufMessage {
  /// The last version that the client has accepted.
  var version = ""
  /// Only in the first request of a stream.
  var node: EnvoyNode?
  var names: [String] = []
  /// The type URL of the resources.
  var type = ""
  /// That of the last response of this type that the client has seen.
  var nonce = ""
  /// Set in a NACK.
  var error: DiscoveryError?

  static let layout = ProtobufLayout<DiscoveryRequest> {
    $0.field(1, \.version)
    $0.field(2, \.node)
    $0.field(3, \.names)
    $0.field(4, \.type)
    $0.field(5, \.nonce)
    $0.field(6, \.error)
  }
}

extension DiscoveryRequest {
  static let bytesMax = 256 << 10

  init(message: some Collection<UInt8>) throws(GRPCStatus) {
    guard message.count <= Self.bytesMax else {
      throw GRPCStatus(.resourceExhausted, "the request has \(message.count) bytes; the limit is \(Self.bytesMax)")
    }
    do throws(ProtobufError) {
      try self.init(protobuf: Array(message))
    } catch {
      throw GRPCStatus(.invalidArgument, "malformed request: \(error)")
    }
  }
}

extension ProxylessDelivery.Response {
  /// The response as `envoy.service.discovery.v3.DiscoveryResponse`.
  var encoded: [UInt8] {
    var writer = ProtobufWriter()
    writer.string(1, version)
    for resource in resources {
      writer.message(2) {
        // google.protobuf.Any
        $0.string(1, type.rawValue)
        $0.encoded(2, resource.bytes)
      }
    }
    writer.string(4, type.rawValue)
    writer.string(5, version)
    for (name, status) in errors.sorted(by: { $0.key < $1.key }) {
      // ResourceError (gRFC A88), from which newer clients learn why a resource is missing.
      writer.message(7) {
        $0.message(1) { $0.string(1, name) }
        $0.encoded(2, DiscoveryError(code: status.code.rawValue, message: status.message).protobuf())
      }
    }
    return writer.bytes
  }
}

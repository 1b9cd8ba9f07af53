import Model
import ProconsulXDS

// The delta xDS messages (envoy.service.discovery.v3), limited to the fields used here.

/// A subscription change, an ACK or a NACK, or a combination.
struct DeltaDiscoveryRequest: ProtobufMessage {
  /// Only in the first request of a stream.
  var node: EnvoyNode?
  /// The type URL of the resources.
  var type = ""
  var subscribe: [String] = []
  var unsubscribe: [String] = []
  /// The versions that Envoy already has, by name. Only in the first request for a type.
  var initialVersions = StringMap()
  /// The nonce of the response being ACKed or NACKed; "" otherwise.
  var nonce = ""
  /// Set in a NACK.
  var error: DiscoveryError?

  static let layout = ProtobufLayout<DeltaDiscoveryRequest> {
    $0.field(1, \.node)
    $0.field(2, \.type)
    $0.field(3, \.subscribe)
    $0.field(4, \.unsubscribe)
    $0.field(5, \.initialVersions)
    $0.field(6, \.nonce)
    $0.field(7, \.error)
  }
}

/// `google.rpc.Status`
struct DiscoveryError: ProtobufMessage {
  var code = 0
  var message = ""

  static let layout = ProtobufLayout<DiscoveryError> {
    $0.field(1, \.code)
    $0.field(2, \.message)
  }
}

/// Identifies an Envoy (envoy.config.core.v3.Node).
struct EnvoyNode: ProtobufMessage {
  /// The proxy's service id.
  var id = ""
  var cluster = ""
  var metadata = NodeMetadata()
  /// The program, such as `envoy` or `gRPC Go`.
  var userAgent = ""
  var build: EnvoyBuild?
  /// The extensions compiled into it.
  var extensions: [Extension] = []

  struct Extension: ProtobufMessage {
    var name = ""

    static let layout = ProtobufLayout<Extension> { $0.field(1, \.name) }
  }

  static let layout = ProtobufLayout<EnvoyNode> {
    $0.field(1, \.id)
    $0.field(2, \.cluster)
    $0.field(3, \.metadata)
    $0.field(6, \.userAgent)
    $0.field(8, \.build)
    $0.field(9, \.extensions)
  }

  /// The catalog node on which the proxy is registered; "" for the agent's own.
  var nodeName: String { metadata["node_name"] }
  /// The proxy's namespace; "" selects the token's namespace.
  var namespace: String { metadata["namespace"] }
  /// The proxy's partition; "" selects the token's partition.
  var partition: String { metadata["partition"] }
}

/// `google.protobuf.Struct`, of which only strings are read.
struct NodeMetadata: ProtobufMessage {
  var members: [Member] = []

  static let layout = ProtobufLayout<NodeMetadata> { $0.field(1, \.members) }

  /// "" if there is no such string.
  subscript(key: String) -> String { members.last { $0.key == key }?.value.text ?? "" }

  struct Member: ProtobufMessage {
    var key = ""
    var value = Value()

    static let layout = ProtobufLayout<Member> {
      $0.field(1, \.key)
      $0.field(2, \.value)
    }
  }

  struct Value: ProtobufMessage {
    var text = ""

    static let layout = ProtobufLayout<Value> { $0.field(3, \.text) }
  }
}

/// `envoy.config.core.v3.BuildVersion`
struct EnvoyBuild: ProtobufMessage {
  var version = EnvoyVersion()

  static let layout = ProtobufLayout<EnvoyBuild> { $0.field(1, \.version) }
}

struct EnvoyVersion: ProtobufMessage, Comparable, CustomStringConvertible {
  var major = 0
  var minor = 0
  var patch = 0

  init() {}

  init(_ major: Int, _ minor: Int, _ patch: Int) {
    self.major = major
    self.minor = minor
    self.patch = patch
  }

  static let layout = ProtobufLayout<EnvoyVersion> {
    $0.field(1, \.major)
    $0.field(2, \.minor)
    $0.field(3, \.patch)
  }

  static func < (a: EnvoyVersion, b: EnvoyVersion) -> Bool {
    (a.major, a.minor, a.patch) < (b.major, b.minor, b.patch)
  }

  var description: String { "\(major).\(minor).\(patch)" }
}

/// A resource with its name and version, encoded once for all proxies that receive it.
struct EncodedResource: Sendable, Equatable {
  var version: String
  /// `envoy.service.discovery.v3.Resource`
  var bytes: [UInt8]

  init(_ resource: EnvoyResource) {
    version = resource.version
    var writer = ProtobufWriter()
    writer.string(1, resource.version)
    writer.message(2) {
      // google.protobuf.Any
      $0.string(1, resource.type.rawValue)
      $0.encoded(2, resource.bytes)
    }
    writer.string(3, resource.name)
    bytes = writer.bytes
  }
}

extension ResourceDelivery.Response {
  /// The response as `envoy.service.discovery.v3.DeltaDiscoveryResponse`.
  func encoded(_ resource: (String) -> EncodedResource?) -> [UInt8] {
    var writer = ProtobufWriter()
    for name in resources { if let found = resource(name) { writer.encoded(2, found.bytes) } }
    writer.string(4, type.rawValue)
    writer.string(5, nonce)
    for name in removed { writer.string(6, name) }
    return writer.bytes
  }
}

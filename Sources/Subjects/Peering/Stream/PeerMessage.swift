import Model
import ProconsulKernel

/// A message of the replication stream (wire/peering.md, "The stream"). Exactly one of its parts is set.
struct PeerMessage: ProtobufMessage, Sendable, Equatable {
  /// The dialer's first message.
  struct Open: ProtobufMessage, Sendable, Equatable {
    var peeringID = ""
    var secret = Secret()
    var remote: PeeringRemote?

    static let layout = ProtobufLayout<Self> {
      $0.field(1, \.peeringID)
      $0.field(2, \.secret)
      $0.field(3, \.remote)
    }
  }

  /// Without a nonce, subscribes to a type of resource. With one, accepts or refuses a resource.
  struct Request: ProtobufMessage, Sendable, Equatable {
    var peeringID = ""
    var nonce = ""
    var typeURL = ""
    var refusal: ResourceRefusal?
    /// In a subscription: whether the sender understands `Response.namespace`. Consul skips the field.
    var acceptsNamespaces = false

    static let layout = ProtobufLayout<Self> {
      $0.field(1, \.peeringID)
      $0.field(2, \.nonce)
      $0.field(3, \.typeURL)
      $0.field(5, \.refusal)
      $0.field(1001, \.acceptsNamespaces)
    }
  }

  /// A whole resource, which replaces the one with its id.
  struct Response: ProtobufMessage, Sendable, Equatable {
    static let upsert = 1

    var nonce = ""
    var typeURL = ""
    var id = ""
    var resource: Packed?
    var operation = 0
    /// The service's namespace; "" for the default.
    var namespace = ""

    /// The resource's name in reports.
    var label: String { namespace.isEmpty ? id : "\(namespace)/\(id)" }

    static let layout = ProtobufLayout<Self> {
      $0.field(1, \.nonce)
      $0.field(2, \.typeURL)
      $0.field(3, \.id)
      $0.field(4, \.resource)
      $0.field(5, \.operation)
      $0.field(1001, \.namespace)
    }
  }

  /// `google.protobuf.Any`.
  struct Packed: ProtobufMessage, Sendable, Equatable {
    var typeURL = ""
    var content = EncodedMessage()

    static let layout = ProtobufLayout<Self> {
      $0.field(1, \.typeURL)
      $0.field(2, \.content)
    }
  }

  var open: Open?
  var request: Request?
  var response: Response?
  var terminated: EmptyMessage?
  var heartbeat: EmptyMessage?

  static let layout = ProtobufLayout<Self> {
    $0.field(1, \.open)
    $0.field(2, \.request)
    $0.field(3, \.response)
    $0.field(4, \.terminated)
    $0.field(5, \.heartbeat)
  }
}

/// Why a resource was not stored, as `google.rpc.Status`.
struct ResourceRefusal: Error, ProtobufMessage, Equatable {
  var code = 0
  var message = ""

  /// The message around the resource is invalid.
  static func invalid(_ message: String) -> Self { Self(code: 3, message: message) }
  /// The resource cannot be read or stored.
  static func unusable(_ message: String) -> Self { Self(code: 13, message: message) }

  static let layout = ProtobufLayout<Self> {
    $0.field(1, \.code)
    $0.field(2, \.message)
  }
}

/// A message that is decoded later.
struct EncodedMessage: ProtobufValue, Sendable, Equatable {
  var bytes: [UInt8] = []

  func write(_ number: UInt32, _ writer: inout ProtobufWriter) {
    if !bytes.isEmpty { writer.encoded(number, bytes) }
  }

  mutating func read(_ reader: inout ProtobufReader) throws(ProtobufError) { bytes = Array(try reader.slice()) }
}

/// What one side can subscribe to.
enum ResourceType: String, CaseIterable {
  case service = "peerstream.ExportedService"
  case serviceList = "peerstream.ExportedServiceList"
  case trustBundle = "peering.PeeringTrustBundle"
  /// Only for the dialer.
  case serverAddresses = "peering.PeeringServerAddresses"

  var url: String { "type.googleapis.com/hashicorp.consul.internal." + rawValue }

  /// The id of a type that has a single resource.
  var onlyID: String? {
    switch self {
    case .service: nil
    case .serviceList: "exported-service-list"
    case .trustBundle: "roots"
    case .serverAddresses: "server-addrs"
    }
  }

  init?(url: String) {
    guard let type = Self.allCases.first(where: { $0.url == url }) else { return nil }
    self = type
  }
}

/// The resource of a service.
struct InstanceList: ProtobufMessage, Equatable {
  var instances: [CheckServiceNode] = []

  static let layout = ProtobufLayout<Self> { $0.field(1, \.instances) }
}

/// The resources that list services or server addresses.
struct NameList: ProtobufMessage, Equatable {
  var names: [String] = []
  /// The services of non-default namespaces, as `NAMESPACE/NAME`.
  var qualifiedNames: [String] = []

  static let layout = ProtobufLayout<Self> {
    $0.field(1, \.names)
    $0.field(1001, \.qualifiedNames)
  }
}

extension NameList {
  init(_ services: [ServiceName]) {
    names = services.filter(\.scope.isDefaultNamespace).map(\.name)
    qualifiedNames = services.filter { !$0.scope.isDefaultNamespace }.map { "\($0.namespace)/\($0.name)" }
  }

  var labels: [String] { names + qualifiedNames }

  func services(in partition: Scope) -> [ServiceName] {
    names.map { ServiceName($0, in: partition) }
      + qualifiedNames.map { label in
        let namespace = label.prefix { $0 != "/" }
        return ServiceName(
          String(label.dropFirst(namespace.count + 1)), in: partition.with(namespace: String(namespace)))
      }
  }
}

/// Ends the name under which a mesh service is exported.
let proxySuffix = "-sidecar-proxy"

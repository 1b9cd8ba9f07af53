/// The listeners of an API gateway.
public struct APIGateway: ConfigEntryRecord {
  public static let kind = ConfigEntryKind.apiGateway

  public var common = ConfigEntryFields(kind)
  /// The TLS settings of listeners that have none of their own.
  public var tls = GatewayTLSConfig()
  public var listeners: [APIGatewayListener] = []
  /// The limits for services whose routes set none. A limit of 0 keeps the proxy's default.
  public var defaults: UpstreamLimits?
  public var status = GatewayStatus()

  public init() {}

  public static let schema = Schema<APIGateway>("structs.APIGatewayConfigEntry") {
    $0.kind(\.common)
    $0.name(\.common)
    $0.field("TLS", \.tls, [.omitEmpty, .omitEmptyOnWire])
    $0.field("Listeners", \.listeners, .nullWhenEmpty)
    $0.field("Defaults", \.defaults, [.omitEmpty, .omitEmptyOnWire])
    $0.field("Status", \.status)
    $0.history(\.common)
  }
}

extension APIGateway: ConfigEntryDefinition, StatusRecord {
  package static let traits = ConfigEntryTraits(since: (1, 15), read: .service, write: .mesh, acceptsSnakeCase: false)

  package var referencedServices: [ServiceName] { [] }
}

/// A listener of an API gateway.
public struct APIGatewayListener: Record {
  public var name = ""
  public var hostname = ""
  public var port = 0
  /// `tcp`, `http`, `http2` or `grpc`.
  public var `protocol` = ""
  public var tls = APIGatewayTLS()
  public var override: APIGatewayPolicy?
  public var `default`: APIGatewayPolicy?
  /// KiB; nil or 0 falls back to the proxy's `max_request_headers_kb`.
  public var maxRequestHeadersKB: UInt32?

  public init() {}

  public static let schema = Schema<APIGatewayListener>("structs.APIGatewayListener") {
    $0.field("Name", \.name)
    $0.field("Hostname", \.hostname)
    $0.field("Port", \.port)
    $0.field("Protocol", \.protocol)
    $0.field("TLS", \.tls)
    $0.field("Override", \.override, .omitEmpty)
    $0.field("Default", \.default, .omitEmpty)
    $0.field("MaxRequestHeadersKB", \.maxRequestHeadersKB, [.omitEmpty, .omitEmptyOnWire])
  }
}

/// The certificates, TLS versions and cipher suites of a listener.
public struct APIGatewayTLS: Record {
  public var certificates: [ResourceReference] = []
  /// Instead of `certificates`.
  public var sds: GatewayTLSSDSConfig?
  public var maxVersion = ""
  public var minVersion = ""
  public var cipherSuites: [String] = []

  public init() {}

  public static let schema = Schema<APIGatewayTLS>("structs.APIGatewayTLSConfiguration") {
    $0.field("Certificates", \.certificates, .nullWhenEmpty)
    $0.field("SDS", \.sds, [.omitEmpty, .omitEmptyOnWire])
    $0.field("MaxVersion", \.maxVersion)
    $0.field("MinVersion", \.minVersion)
    $0.field("CipherSuites", \.cipherSuites, .nullWhenEmpty)
  }
}

/// Requirements for requests on a listener.
public struct APIGatewayPolicy: Record {
  public var jwt: GatewayJWTRequirement?

  public init() {}

  public static let schema = Schema<APIGatewayPolicy>("structs.APIGatewayPolicy") {
    $0.field("JWT", \.jwt)
  }
}

/// The providers from one of which a client of an API gateway must present a JWT.
public struct GatewayJWTRequirement: Record {
  /// Empty requires nothing.
  public var providers: [IntentionJWTProvider] = []

  public init() {}

  public static let schema = Schema<GatewayJWTRequirement>("structs.APIGatewayJWTRequirement") {
    $0.field("Providers", \.providers, [.omitEmpty, .omitEmptyOnWire])
  }
}

/// A reference to a config entry, or to a section of one.
public struct ResourceReference: Record, Hashable {
  public var kind = ""
  public var name = ""
  /// The referenced namespace; "" for the namespace of the entry.
  public var namespace = ""
  /// The referenced partition; "" for the partition of the entry.
  public var partition = ""
  public var sectionName = ""

  public init() {}

  public static let schema = Schema<ResourceReference>("structs.ResourceReference") {
    $0.field("Kind", \.kind)
    $0.field("Name", \.name)
    $0.reference(\.namespace, \.partition)
    $0.field("SectionName", \.sectionName)
  }
}

/// The status that the servers report for an entry.
public struct GatewayStatus: Record {
  public var conditions: [GatewayCondition] = []

  public init() {}

  public static let schema = Schema<GatewayStatus>("structs.Status") {
    $0.field("Conditions", \.conditions, .nullWhenEmpty)
  }
}

/// One condition in an entry's status.
public struct GatewayCondition: Record {
  /// `Accepted`, `Bound`, `Conflicted` or `ResolvedRefs`.
  public var type = ""
  /// `True` or `False`.
  public var status = ""
  public var reason = ""
  public var message = ""
  public var resource: ResourceReference?
  public var lastTransitionTime: Timestamp?

  public init() {}

  public static let schema = Schema<GatewayCondition>("structs.Condition") {
    $0.field("Type", \.type)
    $0.field("Status", \.status)
    $0.field("Reason", \.reason)
    $0.field("Message", \.message)
    $0.field("Resource", \.resource, .omitEmpty)
    $0.field("LastTransitionTime", \.lastTransitionTime, .omitEmpty)
  }
}

/// The effective state of an API gateway, derived by the servers from the gateway and its attached routes.
public struct BoundAPIGateway: ConfigEntryRecord {
  public static let kind = ConfigEntryKind.boundAPIGateway

  public var common = ConfigEntryFields(kind)
  public var listeners: [BoundAPIGatewayListener] = []
  /// Which routes lead to a service.
  public var services = BoundServices()

  public init() {}

  public static let schema = Schema<BoundAPIGateway>("structs.BoundAPIGatewayConfigEntry") {
    $0.kind(\.common)
    $0.name(\.common)
    $0.field("Listeners", \.listeners, .nullWhenEmpty)
    $0.field("Services", \.services)
    $0.history(\.common)
  }
}

extension BoundAPIGateway: ConfigEntryDefinition {
  package static let traits = ConfigEntryTraits(
    since: (1, 15), read: .service, write: .mesh, acceptsSnakeCase: false, isServerManaged: true)

  package var referencedServices: [ServiceName] { [] }
}

/// A listener with its attached routes and certificates.
public struct BoundAPIGatewayListener: Record {
  public var name = ""
  public var routes: [ResourceReference] = []
  public var certificates: [ResourceReference] = []

  public init() {}

  public static let schema = Schema<BoundAPIGatewayListener>("structs.BoundAPIGatewayListener") {
    $0.field("Name", \.name)
    $0.field("Routes", \.routes, .nullWhenEmpty)
    $0.field("Certificates", \.certificates, .nullWhenEmpty)
  }
}

/// A certificate and its key, stored on the servers.
public struct InlineCertificate: ConfigEntryRecord {
  public static let kind = ConfigEntryKind.inlineCertificate

  public var common = ConfigEntryFields(kind)
  /// PEM
  public var certificate = ""
  /// PEM
  public var privateKey = ""

  public init() {}

  public static let schema = Schema<InlineCertificate>("structs.InlineCertificateConfigEntry") {
    $0.kind(\.common)
    $0.name(\.common)
    $0.field("Certificate", \.certificate)
    $0.field("PrivateKey", \.privateKey)
    $0.history(\.common)
  }
}

extension InlineCertificate: ConfigEntryDefinition {
  package static let traits = ConfigEntryTraits(since: (1, 15), read: .mesh, write: .mesh, acceptsSnakeCase: false)

  package var referencedServices: [ServiceName] { [] }
}

/// A certificate and its key, in files on the gateway's host.
public struct FileSystemCertificate: ConfigEntryRecord {
  public static let kind = ConfigEntryKind.fileSystemCertificate

  public var common = ConfigEntryFields(kind)
  /// A path.
  public var certificate = ""
  /// A path.
  public var privateKey = ""

  public init() {}

  public static let schema = Schema<FileSystemCertificate>("structs.FileSystemCertificateConfigEntry") {
    $0.kind(\.common)
    $0.name(\.common)
    $0.field("Certificate", \.certificate)
    $0.field("PrivateKey", \.privateKey)
    $0.history(\.common)
  }
}

extension FileSystemCertificate: ConfigEntryDefinition {
  package static let traits = ConfigEntryTraits(since: (1, 19), read: .mesh, write: .mesh, acceptsSnakeCase: false)

  package var referencedServices: [ServiceName] { [] }
}

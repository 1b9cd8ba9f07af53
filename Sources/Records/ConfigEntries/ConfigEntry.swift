/// The kinds of config entries. The raw values are their names in the API.
///
/// A new kind needs its record (a `ConfigEntryDefinition`), its rules (`EntryRules` in `ProconsulMeshRules`), and a
/// case here.
public enum ConfigEntryKind: String, Sendable, CaseIterable {
  case serviceDefaults = "service-defaults"
  case proxyDefaults = "proxy-defaults"
  case serviceRouter = "service-router"
  case serviceSplitter = "service-splitter"
  case serviceResolver = "service-resolver"
  case ingressGateway = "ingress-gateway"
  case terminatingGateway = "terminating-gateway"
  case serviceIntentions = "service-intentions"
  case mesh = "mesh"
  case exportedServices = "exported-services"
  case samenessGroup = "sameness-group"
  case apiGateway = "api-gateway"
  case boundAPIGateway = "bound-api-gateway"
  case inlineCertificate = "inline-certificate"
  case fileSystemCertificate = "file-system-certificate"
  case httpRoute = "http-route"
  case tcpRoute = "tcp-route"
  case jwtProvider = "jwt-provider"

  public var type: any ConfigEntryRecord.Type { definition }

  package var traits: ConfigEntryTraits { definition.traits }

  private var definition: any ConfigEntryDefinition.Type {
    switch self {
    case .serviceDefaults: ServiceDefaults.self
    case .proxyDefaults: ProxyDefaults.self
    case .serviceRouter: ServiceRouter.self
    case .serviceSplitter: ServiceSplitter.self
    case .serviceResolver: ServiceResolver.self
    case .ingressGateway: IngressGateway.self
    case .terminatingGateway: TerminatingGateway.self
    case .serviceIntentions: ServiceIntentions.self
    case .mesh: MeshDefaults.self
    case .exportedServices: ExportedServices.self
    case .samenessGroup: SamenessGroup.self
    case .apiGateway: APIGateway.self
    case .boundAPIGateway: BoundAPIGateway.self
    case .inlineCertificate: InlineCertificate.self
    case .fileSystemCertificate: FileSystemCertificate.self
    case .httpRoute: HTTPRoute.self
    case .tcpRoute: TCPRoute.self
    case .jwtProvider: JWTProvider.self
    }
  }

  /// The only name that an entry of this kind may have; nil if any name is allowed.
  public var onlyName: String? { traits.onlyName }
}

/// The fields that config entries of all kinds share.
public struct ConfigEntryFields: Sendable, Equatable {
  public var kind = ""
  public var name = ""
  public var meta = StringMap()
  /// The entry's namespace. It is `*` for the intentions whose destination is any service in any namespace.
  public var scope = Scope.default
  /// Whether the entry refers to another namespace or partition. While namespaces are disabled, the `Namespace` of a
  /// route or a split is stored but ignored, and enabling namespaces later does not activate it.
  package var namesNamespaces = false
  /// The hash of the content.
  public var hash: UInt64 = 0
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init(_ kind: ConfigEntryKind) {
    self.kind = kind.rawValue
    name = kind == .mesh ? "mesh" : ""
  }
}

/// A record that is a config entry.
public protocol ConfigEntryRecord: Record {
  static var kind: ConfigEntryKind { get }
  var common: ConfigEntryFields { get set }
}

extension ConfigEntryRecord {
  public var name: String {
    get { common.name }
    set { common.name = newValue }
  }
  public var meta: StringMap { common.meta }
  public var scope: Scope { common.scope }

  /// An empty entry with the given name.
  public init(name: String) {
    self.init()
    common.name = name
  }
}

extension SchemaBuilder where Root: ConfigEntryRecord {
  mutating func kind(_ common: WritableKeyPath<Root, ConfigEntryFields>, _ options: FieldOptions = []) {
    field("Kind", common.appending(path: \.kind), options.union(.readOnly))
  }

  mutating func name(_ common: WritableKeyPath<Root, ConfigEntryFields>) {
    field("Name", common.appending(path: \.name))
  }

  mutating func meta(_ common: WritableKeyPath<Root, ConfigEntryFields>) {
    field("Meta", common.appending(path: \.meta), .omitEmpty)
  }

  mutating func indexes(_ common: WritableKeyPath<Root, ConfigEntryFields>) {
    scope(common.appending(path: \.scope))
    field("NamesNamespaces", common.appending(path: \.namesNamespaces), [.onlyOnWire, .optIn, .readOnly])
    field("Hash", common.appending(path: \.hash), [.omitEmpty, .readOnly])
    field("CreateIndex", common.appending(path: \.createIndex), .readOnly)
    field("ModifyIndex", common.appending(path: \.modifyIndex), .readOnly)
  }

  /// The trailing fields of most kinds.
  mutating func history(_ common: WritableKeyPath<Root, ConfigEntryFields>) {
    meta(common)
    indexes(common)
  }
}

/// A config entry of any kind.
public struct ConfigEntry: Sendable {
  public var record: any ConfigEntryRecord

  public init(_ record: any ConfigEntryRecord) { self.record = record }

  public var kind: ConfigEntryKind { type(of: record).kind }
  public var name: String { record.common.name }
  public var scope: Scope { record.common.scope }
  public var modifyIndex: UInt64 { record.common.modifyIndex }

  public func `as`<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> Kind? { record as? Kind }

  /// The entry with the hash of its content, which excludes indexes and status. Server-managed entries have no hash.
  public func hashed() -> ConfigEntry {
    if kind.traits.isServerManaged { return self }
    var ignored: Set = ["Hash", "CreateIndex", "ModifyIndex", "Status"]
    if !kind.traits.hashesKind { ignored.insert("Kind") }
    var result = self
    result.record.common.hash = StructureHash(record, except: ignored).value
    return result
  }

  /// Clears the status, which only the servers may set.
  public mutating func forgetStatus() {
    guard var cleared = record as? any StatusRecord else { return }
    cleared.status = GatewayStatus()
    record = cleared
  }
}

extension ConfigEntry: Equatable {
  public static func == (a: ConfigEntry, b: ConfigEntry) -> Bool {
    func equals<Kind: ConfigEntryRecord>(_ record: Kind) -> Bool { b.as(Kind.self) == record }
    return equals(a.record)
  }
}

// MARK: MessagePack (wire/messagepack.md, "Wrapped types")

extension ConfigEntry {
  /// Writes the fields without the kind, which the reader must know.
  public func encodeFields(_ writer: inout MessagePackWriter) {
    if kind == .proxyDefaults { Bytes(record.messagePack).encode(&writer) } else { record.encode(&writer) }
  }

  /// Reads the fields of an entry of a kind.
  public init(_ kind: ConfigEntryKind, from reader: inout MessagePackReader) throws(MessagePackError) {
    var record: any ConfigEntryRecord
    if kind == .proxyDefaults {
      record = try reader.wrapped { (inner) throws(MessagePackError) in try ProxyDefaults(from: &inner) }
    } else {
      record = try kind.type.init(from: &reader)
    }
    record.common.kind = kind.rawValue
    if kind == .mesh { record.common.name = "mesh" }
    self.record = record
  }

  /// Reads a kind followed by the fields of an entry; nil if the kind is empty, which means that there is no entry.
  public static func read(_ reader: inout MessagePackReader) throws(MessagePackError) -> ConfigEntry? {
    let name = try reader.string()
    if name.isEmpty { return nil }
    guard let kind = ConfigEntryKind(rawValue: name) else { throw reader.mismatch("kind of a config entry") }
    return try read(kind, &reader)
  }

  /// Reads an entry from an RPC response. Secondary datacenters store it and proxies act on it, so no field may be
  /// lost.
  public static func read(
    _ kind: ConfigEntryKind, _ reader: inout MessagePackReader
  ) throws(MessagePackError) -> ConfigEntry {
    try reader.whole { (reader) throws(MessagePackError) in try ConfigEntry(kind, from: &reader) }
  }
}

// MARK: JSON

extension ConfigEntry {
  public func encodeJSON(_ writer: inout JSONWriter) { record.encodeJSON(&writer, []) }
}

// MARK: As a field of another record

/// In MessagePack, a config entry field is a list of two elements: the kind and the entry's fields.
extension ConfigEntry: FieldValue {
  public var isEmptyValue: Bool { false }
  public var selected: Selected { .record(record) }
  public static var shape: Shape { .hidden }

  public func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions) { encodeJSON(&writer) }

  public func encode(_ writer: inout MessagePackWriter) {
    writer.arrayHeader(2)
    writer.string(kind.rawValue)
    record.encode(&writer)
  }

  public init(from reader: inout MessagePackReader) throws(MessagePackError) {
    guard try reader.arrayHeader() == 2, let kind = ConfigEntryKind(rawValue: try reader.string()) else {
      throw reader.mismatch("kind of a config entry")
    }
    self.init(try kind.type.init(from: &reader))
  }

  public init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    let name = value["Kind"]?.string ?? ""
    guard let kind = ConfigEntryKind(rawValue: name) else {
      throw .invalid(path: "Kind", reason: "invalid config entry kind: \(name)")
    }
    self.init(try kind.type.init(from: value, context))
  }
}

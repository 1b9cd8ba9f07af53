/// Writes or deletes a config entry. A deletion uses only the entry's kind, name and modify index.
///
/// Encoded as a raw string that holds the entry's kind followed by the fields (wire/messagepack.md, "Wrapped types").
public struct ConfigEntryRequest: Record {
  public var datacenter = ""
  public var op = ""
  public var token = ""
  public var entry: ConfigEntry = .init(ServiceDefaults())

  public init() {}

  public init(_ op: ConfigEntryOp, _ entry: ConfigEntry) {
    self.op = op.rawValue
    self.entry = entry
  }

  /// The fields that do not depend on the kind.
  public static let schema = Schema<ConfigEntryRequest>("structs.ConfigEntryRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Op", \.op)
    $0.field("Token", \.token)
  }

  public func encode(_ writer: inout MessagePackWriter) {
    var inner = MessagePackWriter()
    inner.string(entry.kind.rawValue)
    inner.mapHeader(4)
    inner.string("Datacenter")
    inner.string(datacenter)
    inner.string("Entry")
    entry.encodeFields(&inner)
    inner.string("Op")
    inner.string(op)
    inner.string("Token")
    inner.string(token)
    Bytes(inner.bytes).encode(&writer)
    if inner.hasOptInField { writer.hasOptInField = true }
  }

  public init(from reader: inout MessagePackReader) throws(MessagePackError) {
    self = try reader.wrapped { (inner) throws(MessagePackError) in try Self(fromFields: &inner) }
  }

  private init(fromFields inner: inout MessagePackReader) throws(MessagePackError) {
    let name = try inner.string()
    guard let kind = ConfigEntryKind(rawValue: name) else {
      throw name.isEmpty ? inner.mismatch("kind of a config entry") : .unknownKind(name)
    }
    self.init()
    entry = ConfigEntry(kind.type.init())
    guard let count = try inner.mapHeader() else { return }
    for _ in 0..<count {
      let key = try inner.rawString()
      switch String(decoding: key, as: UTF8.self) {
      case "Datacenter": datacenter = try inner.string()
      case "Entry": entry = try ConfigEntry(kind, from: &inner)
      case "Op": op = try inner.string()
      case "Token": token = try inner.string()
      default: try inner.skipField(key, of: Self.schema.name)
      }
    }
  }
}

public enum ConfigEntryOp: String, Sendable, CaseIterable {
  case upsert
  /// Only if the modify index matches the stored entry's, or is 0 and no entry exists.
  case upsertIfUnchanged = "upsert-cas"
  /// Like `upsertIfUnchanged`, but also writes the status. Used only by the gateway controller.
  case upsertStatusIfUnchanged = "upsert-with-status-cas"
  case delete
  /// Only if the modify index matches the stored entry's.
  case deleteIfUnchanged = "delete-cas"
}

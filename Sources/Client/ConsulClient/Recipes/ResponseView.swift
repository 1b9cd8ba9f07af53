import Model

/// The JSON form of a record for watch handlers: its members, their order, and which are omitted when empty. Other
/// members of the agent's response are dropped.
struct ResponseView: Sendable {
  enum Member: Sendable {
    /// Always present; this value if the response has none.
    case always(String, or: Dynamic)
    /// Present only if it is not empty.
    case ifSet(String)
    /// A record within the record.
    case record(String, ResponseView)
    /// A list of records; `null` if the response has none.
    case records(String, ResponseView)
    /// An object whose empty members are omitted.
    case compact(String)

    var name: String {
      switch self {
      case .always(let name, _), .ifSet(let name), .record(let name, _), .records(let name, _), .compact(let name): name
      }
    }
  }

  let members: [Member]

  /// - Parameter rest: further fields that follow if they are not empty, except those already in `members`.
  init(_ members: [Member], rest: [Field] = []) {
    let named = Set(members.map(\.name))
    self.members = members + rest.filter { !named.contains($0.name) }.map { .ifSet($0.name) }
  }

  /// The form that the schema of a record describes.
  init(_ record: (some Record).Type) {
    self.init(record.schema.fields, empty: (try? Dynamic(json: Array(record.init().json.utf8))) ?? .null)
  }

  private init(_ fields: [Field], empty: Dynamic) {
    members = fields.map { field in
      if field.options.contains(.omitEmpty) { return .ifSet(field.name) }
      let value = empty[field.name] ?? .null
      if case .record(let inner) = field.shape { return .record(field.name, ResponseView(inner, empty: value)) }
      return .always(field.name, or: value)
    }
  }

  func write(_ record: Dynamic, to writer: inout JSONWriter) {
    writer.beginObject()
    for member in members {
      switch member {
      case .always(let name, let fallback):
        writer.member(name)
        (record[name] ?? fallback).encodeJSON(&writer, [])
      case .ifSet(let name):
        guard let value = record[name], value.holdsSomething else { continue }
        writer.member(name)
        value.encodeJSON(&writer, [])
      case .record(let name, let view):
        writer.member(name)
        view.write(record[name] ?? .null, to: &writer)
      case .records(let name, let view):
        writer.member(name)
        view.write(list: record[name] ?? .null, to: &writer)
      case .compact(let name):
        writer.member(name)
        let held = (record[name]?.object ?? DynamicObject()).filter { $0.value.isShownInCompactForm }
        Dynamic.object(DynamicObject(held)).encodeJSON(&writer, [])
      }
    }
    writer.endObject()
  }

  func write(list: Dynamic, to writer: inout JSONWriter) {
    guard let elements = list.array else { return writer.null() }
    writer.array(elements) { write($1, to: &$0) }
  }
}

extension Dynamic {
  fileprivate var holdsSomething: Bool {
    switch self {
    case .null: false
    case .bool(let flag): flag
    case .int(let number): number != 0
    case .uint: true
    case .double(let number): number != 0
    case .string(let text): !text.isEmpty
    case .array(let elements): !elements.isEmpty
    case .object(let members): !members.isEmpty
    }
  }

  /// Objects stay even when they are empty.
  fileprivate var isShownInCompactForm: Bool {
    object != nil || holdsSomething
  }
}

extension ResponseView {
  static let keyValue = ResponseView([
    .always("Key", or: ""), .always("CreateIndex", or: 0), .always("ModifyIndex", or: 0), .always("LockIndex", or: 0),
    .always("Flags", or: 0), .always("Value", or: .null), .always("Session", or: ""), .ifSet("Namespace"),
    .ifSet("Partition"),
  ])

  static let node = ResponseView([
    .always("ID", or: ""), .always("Node", or: ""), .always("Address", or: ""), .always("Datacenter", or: ""),
    .always("TaggedAddresses", or: .null), .always("Meta", or: .null), .always("CreateIndex", or: 0),
    .always("ModifyIndex", or: 0), .ifSet("Partition"), .ifSet("PeerName"), .ifSet("Locality"),
  ])

  static let service = ResponseView(
    [
      .ifSet("Kind"), .always("ID", or: ""), .always("Service", or: ""), .always("Tags", or: .null),
      .always("Meta", or: .null), .always("Port", or: 0), .always("Address", or: ""), .ifSet("SocketPath"),
      .ifSet("TaggedAddresses"), .always("Weights", or: ["Passing": 1, "Warning": 1]),
      .always("EnableTagOverride", or: false), .always("CreateIndex", or: 0), .always("ModifyIndex", or: 0),
      .ifSet("ContentHash"), .compact("Proxy"), .compact("Connect"), .ifSet("PeerName"), .ifSet("Namespace"),
      .ifSet("Partition"), .ifSet("Datacenter"), .ifSet("Locality"),
    ], rest: NodeService.schema.fields)

  static let check = ResponseView(ClientHealthCheck.self)

  static let serviceEntry = ResponseView([
    .record("Node", node), .record("Service", service), .records("Checks", check),
  ])

  static let event = ResponseView([
    .always("ID", or: ""), .always("Name", or: ""), .always("Payload", or: .null), .always("NodeFilter", or: ""),
    .always("ServiceFilter", or: ""), .always("TagFilter", or: ""), .always("Version", or: 0),
    .always("LTime", or: 0),
  ])
}

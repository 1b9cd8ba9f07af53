import ProconsulKernel
import Model
import NIOCore
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulGRPC
import ProconsulStore

/// The subject of a subscription: one part of the catalog.
enum TopicSubject: Hashable, Sendable {
  /// The instances of a service, by its folded name; with `connect`, those that provide it in the mesh. With `peer`, also
  /// folded, the imported ones.
  case health(String, connect: Bool, peer: String = "", scope: Scope = .default)
  /// The names of all services.
  case serviceNames
}

/// One version of a topic's content.
enum TopicContent: Sendable {
  /// Ordered by node and id.
  case instances([ServiceInstance])
  /// Sorted, without duplicates.
  case names([String])
}

/// One encoded change, with the names that decide who may see it.
struct TopicUpdate: Sendable {
  /// The node of the changed instance; nil if the update is about the name of a service.
  private var node: String?
  private let service: ServiceName
  /// The peer that the instance is imported from; "" for a local one.
  private var peer = ""
  /// The payload of an `Event`, without its index.
  let payload: [UInt8]

  init(_ op: Int, _ instance: ServiceInstance) {
    node = instance.node.value.node
    service = ServiceName(instance.service.value.service, in: instance.service.value.scope)
    peer = instance.node.value.peerName
    var event = StreamEvent()
    event.serviceHealth = ServiceHealthUpdate(op, op == CatalogOp.deregister ? Self.withBareNode(instance) : instance)
    payload = event.protobuf()
  }

  init(_ op: Int, name: String) {
    service = ServiceName(name, in: .default)
    var event = StreamEvent()
    event.service = ServiceListUpdate(op: op, name: name)
    payload = event.protobuf()
  }

  /// A service's terminating gateway may be in a different namespace from the reader's.
  func isVisible(to reader: Reader) -> Bool {
    if let node, !reader.allows(.nodeRead(node), at: peer) { return false }
    return reader.in(service.scope).allows(.serviceRead(service.name), at: peer)
  }

  /// A deregistration contains only the names of the node and the service.
  private static func withBareNode(_ instance: ServiceInstance) -> ServiceInstance {
    var node = Node()
    node.node = instance.node.value.node
    node.peerName = instance.node.value.peerName
    return ServiceInstance(node: Row(node), service: instance.service, checks: [])
  }
}

extension TopicSubject {
  /// The topic's content in one version of the state.
  func content(_ state: StateSnapshot) -> QueryResult<TopicContent> {
    switch self {
    case .health(let name, let connect, let peer, let scope):
      let found = state.read(in: scope) { $0.healthServiceNodes(name, peer: peer, connect: connect) }
      // Gateways are listed after the service's own instances.
      return found.map { .instances(connect ? $0.sorted { InstancePosition($0) < InstancePosition($1) } : $0) }
    case .serviceNames: return Self.names(state).map { .names($0) }
    }
  }

  /// Whether the query for the topic's content is denied as a whole, rather than filtered.
  func isDenied(to reader: Reader) -> Bool {
    guard case .health(let name, let connect, let peer, _) = self else { return false }
    var query = HealthServiceNodes(service: name, connect: connect)
    query.peer = peer
    var nothing: [ServiceInstance] = []
    return (try? query.limit(&nothing, to: reader)) == nil
  }

  /// By kind: these indexes change when names are added or removed.
  private static func names(_ state: StateSnapshot) -> QueryResult<[String]> {
    let kinds = ([ServiceKind.typical] + ServiceKind.proxies).map { state.serviceNames(kind: $0) }
    let names = Set(kinds.flatMap(\.value)).sorted(by: bytewiseLess)
    return QueryResult(index: kinds.map(\.index).max() ?? 0, value: names, watch: kinds.flatMap(\.watch))
  }
}

extension TopicContent {
  /// The complete content as registrations.
  var updates: [TopicUpdate] {
    switch self {
    case .instances(let instances): instances.map { TopicUpdate(CatalogOp.register, $0) }
    case .names(let names): names.map { TopicUpdate(CatalogOp.register, name: $0) }
    }
  }

  /// The changes from an older version.
  func updates(since old: TopicContent) -> [TopicUpdate] {
    switch (old, self) {
    case (.instances(let old), .instances(let new)): Self.differences(old, new)
    case (.names(let old), .names(let new)):
      Set(old).subtracting(new).sorted(by: bytewiseLess).map { TopicUpdate(CatalogOp.deregister, name: $0) }
        + Set(new).subtracting(old).sorted(by: bytewiseLess).map { TopicUpdate(CatalogOp.register, name: $0) }
    default: updates
    }
  }

  /// Merges both lists. Unchanged rows are identical objects in both versions of the state.
  private static func differences(_ old: [ServiceInstance], _ new: [ServiceInstance]) -> [TopicUpdate] {
    var updates: [TopicUpdate] = []
    var a = old[...]
    var b = new[...]
    while let first = a.first, let second = b.first {
      if first.service === second.service {
        if !first.isSame(as: second) { updates.append(TopicUpdate(CatalogOp.register, second)) }
        a.removeFirst()
        b.removeFirst()
        continue
      }
      let place = InstancePosition(first)
      let other = InstancePosition(second)
      if place < other {
        updates.append(TopicUpdate(CatalogOp.deregister, first))
        a.removeFirst()
      } else {
        updates.append(TopicUpdate(CatalogOp.register, second))
        if place == other { a.removeFirst() }
        b.removeFirst()
      }
    }
    updates += a.map { TopicUpdate(CatalogOp.deregister, $0) }
    updates += b.map { TopicUpdate(CatalogOp.register, $0) }
    return updates
  }
}

extension ServiceInstance {
  /// Whether both consist of the same rows.
  fileprivate func isSame(as other: ServiceInstance) -> Bool {
    node === other.node && service === other.service && checks.elementsEqual(other.checks) { $0 === $1 }
  }
}

/// The position of an instance in the catalog: by node and ID, ignoring case. Gateways in two namespaces can have the
/// same node and ID.
struct InstancePosition: Comparable {
  let node: String
  let id: String
  let scope: Scope

  init(_ instance: ServiceInstance) {
    node = instance.node.value.node.folded
    id = instance.service.value.id.folded
    scope = instance.service.value.scope
  }

  static func < (a: InstancePosition, b: InstancePosition) -> Bool {
    if a.node != b.node { return bytewiseLess(a.node, b.node) }
    return a.id == b.id ? a.scope < b.scope : bytewiseLess(a.id, b.id)
  }
}

/// Encoded messages with their gRPC framing.
enum StreamFrames {
  /// Approximate size of one message of a snapshot; clients accept at least 4 MiB.
  private static let snapshotMessageBytes = 1 << 20

  /// The changes of one commit: a single event, or a batch that clients apply atomically. Nil without changes.
  ///
  /// - Parameter isFiltered: whether to tell the subscriber that ACLs have hidden changes.
  static func live(
    _ index: UInt64, _ updates: some Collection<TopicUpdate>, isFiltered: Bool = false
  ) -> ByteBuffer? {
    guard var message = message(index, updates) else { return nil }
    if isFiltered {
      var writer = ProtobufWriter()
      writer.varint(StreamEvent.filteredField, 1)
      message += writer.bytes
    }
    return ByteBuffer(grpcMessage: message)
  }

  /// The complete content at an index, followed by the end of the snapshot.
  static func snapshot(_ index: UInt64, _ updates: [TopicUpdate], isFiltered: Bool = false) -> [ByteBuffer] {
    var frames: [ByteBuffer] = []
    var rest = updates[...]
    while !rest.isEmpty {
      var bytes = 0
      let piece = rest.prefix { update in
        defer { bytes += update.payload.count }
        return bytes < snapshotMessageBytes
      }
      if let frame = live(index, piece) { frames.append(frame) }
      rest = rest.dropFirst(piece.count)
    }
    var end = StreamEvent()
    end.index = index
    end.endOfSnapshot = true
    end.isFiltered = isFiltered
    frames.append(ByteBuffer(grpcMessage: end.protobuf()))
    return frames
  }

  /// Tells the client to discard its view before the snapshot.
  static let newSnapshot: ByteBuffer = {
    var event = StreamEvent()
    event.newSnapshotToFollow = true
    return ByteBuffer(grpcMessage: event.protobuf())
  }()

  private static func message(_ index: UInt64, _ updates: some Collection<TopicUpdate>) -> [UInt8]? {
    guard let first = updates.first else { return nil }
    var writer = ProtobufWriter()
    writer.varint(1, index)
    let head = writer.bytes
    guard updates.count > 1 else { return head + first.payload }
    writer.message(4) { batch in
      for update in updates { batch.encoded(1, head + update.payload) }
    }
    return writer.bytes
  }
}

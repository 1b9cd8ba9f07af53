import ProconsulBaseSubjects
import Model

// The messages of `subscribe` (wire/protobuf.md). At most one member of a `oneof` is set.

/// The topic of a subscription, with its wire value.
enum StreamTopic: Int, Sendable {
  case unknown = 0
  case serviceHealth, serviceHealthConnect
  case meshConfig, serviceResolver, ingressGateway, serviceIntentions
  case serviceList
  case serviceDefaults, apiGateway, tcpRoute, httpRoute, inlineCertificate, boundAPIGateway, ipRateLimit, samenessGroup
  case jwtProvider, exportedServices, fileSystemCertificate
}

struct NamedSubject: ProtobufMessage {
  var key = ""
  var namespace = ""
  var partition = ""
  var peerName = ""

  static let layout = ProtobufLayout<NamedSubject> {
    $0.field(1, \.key)
    $0.field(2, \.namespace)
    $0.field(3, \.partition)
    $0.field(4, \.peerName)
  }
}

struct SubscribeRequest: ProtobufMessage {
  /// A `StreamTopic`.
  var topic = 0
  /// The subject for clients before 1.13; used only without a named subject.
  var key = ""
  var token = ""
  /// The last index that the client has seen, or 0.
  var index: UInt64 = 0
  var datacenter = ""
  var namespace = ""
  var partition = ""
  var peerName = ""
  var wildcardSubject = false
  var namedSubject: NamedSubject?

  static let layout = ProtobufLayout<SubscribeRequest> {
    $0.field(1, \.topic)
    $0.field(2, \.key)
    $0.field(3, \.token)
    $0.field(4, \.index)
    $0.field(5, \.datacenter)
    $0.field(6, \.namespace)
    $0.field(7, \.partition)
    $0.field(8, \.peerName)
    $0.field(9, \.wildcardSubject)
    $0.field(10, \.namedSubject)
  }

  var scope: Scope {
    Scope(namespace: namedSubject?.namespace ?? namespace, partition: namedSubject?.partition ?? partition)
  }
}

struct StreamEvent: ProtobufMessage, Sendable {
  var index: UInt64 = 0
  var endOfSnapshot = false
  var newSnapshotToFollow = false
  var batch: EventBatch?
  var serviceHealth: ServiceHealthUpdate?
  var service: ServiceListUpdate?
  /// Whether ACLs have hidden something. An extension, which other implementations ignore.
  var isFiltered = false

  static let filteredField: UInt32 = 1000

  static let layout = ProtobufLayout<StreamEvent> {
    $0.field(1, \.index)
    $0.field(2, \.endOfSnapshot)
    $0.field(3, \.newSnapshotToFollow)
    $0.field(4, \.batch)
    $0.field(10, \.serviceHealth)
    $0.field(12, \.service)
    $0.field(filteredField, \.isFiltered)
  }
}

struct EventBatch: ProtobufMessage, Sendable {
  var events: [StreamEvent] = []

  static let layout = ProtobufLayout<EventBatch> { $0.field(1, \.events) }
}

/// Whether something was registered or deregistered, with its wire value.
enum CatalogOp {
  static let register = 0
  static let deregister = 1
}

struct ServiceHealthUpdate: ProtobufMessage {
  /// A `CatalogOp`.
  var op = CatalogOp.register
  var instance: CheckServiceNode?
  /// The service's `Scope.description`, unless the scope is the default. This field is an extension, which other
  /// implementations ignore.
  var scope = ""

  static let layout = ProtobufLayout<ServiceHealthUpdate> {
    $0.field(1, \.op)
    $0.field(2, \.instance)
    $0.field(1000, \.scope)
  }
}

extension ServiceHealthUpdate {
  init(_ op: Int, _ instance: ServiceInstance) {
    let scope = instance.service.value.scope
    self.init(op: op, instance: CheckServiceNode(instance), scope: scope.isDefault ? "" : scope.description)
  }

  /// The instance with its namespace filled in, which the service and check messages leave out.
  var scopedInstance: ServiceInstance? {
    guard let instance = instance?.instance else { return nil }
    if scope.isEmpty { return instance }
    var service = instance.service.value
    service.scope = Scope(described: scope)
    let checks = instance.checks.map { row in
      var check = row.value
      check.scope = check.serviceID.isEmpty ? service.scope.defaultNamespace : service.scope
      return Row(check)
    }
    return ServiceInstance(node: instance.node, service: Row(service), checks: checks)
  }
}

struct ServiceListUpdate: ProtobufMessage {
  /// A `CatalogOp`.
  var op = CatalogOp.register
  var name = ""
  var peerName = ""

  static let layout = ProtobufLayout<ServiceListUpdate> {
    $0.field(1, \.op)
    $0.field(2, \.name)
    $0.emptyMessage(3)
    $0.field(4, \.peerName)
  }
}

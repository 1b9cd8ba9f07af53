import Model
import ProconsulMeshRules

/// The custom resources of `consul.hashicorp.com/v1alpha1`. The `spec` of each is a config entry in lower camel case.
enum CustomResourceKind: String, CaseIterable, Sendable {
  case proxyDefaults = "ProxyDefaults"
  case mesh = "Mesh"
  case samenessGroup = "SamenessGroup"
  case serviceDefaults = "ServiceDefaults"
  case serviceResolver = "ServiceResolver"
  case serviceSplitter = "ServiceSplitter"
  case serviceRouter = "ServiceRouter"
  case jwtProvider = "JWTProvider"
  case serviceIntentions = "ServiceIntentions"
  case ingressGateway = "IngressGateway"
  case terminatingGateway = "TerminatingGateway"
  case exportedServices = "ExportedServices"

  static let apiVersion = "consul.hashicorp.com/v1alpha1"

  /// The cases are in an order in which entries can be written: each may depend on those before it.
  var entryKind: ConfigEntryKind {
    switch self {
    case .proxyDefaults: .proxyDefaults
    case .mesh: .mesh
    case .samenessGroup: .samenessGroup
    case .serviceDefaults: .serviceDefaults
    case .serviceResolver: .serviceResolver
    case .serviceSplitter: .serviceSplitter
    case .serviceRouter: .serviceRouter
    case .jwtProvider: .jwtProvider
    case .serviceIntentions: .serviceIntentions
    case .ingressGateway: .ingressGateway
    case .terminatingGateway: .terminatingGateway
    case .exportedServices: .exportedServices
    }
  }

  var plural: String {
    let name = rawValue.lowercased()
    return self == .mesh ? "meshes" : name.hasSuffix("s") ? name : name + "s"
  }

  var objectKind: ObjectKind { ObjectKind(Self.apiVersion, rawValue, plural: plural) }

  func entryName(of resource: KubernetesObject, _ placement: Placement) -> ServiceName {
    let own = entryKind.traits.isNamespaced ? placement.scope(of: resource.namespace) : placement.home
    let gateways: [Self: [String]] = [
      .terminatingGateway: placement.terminatingGateways, .ingressGateway: placement.ingressGateways,
    ]
    let isOfChart =
      resource.namespace == placement.mirror?.installation && gateways[self, default: []].contains(resource.name)
    if isOfChart { return ServiceName(resource.name, in: placement.home) }
    guard self == .serviceIntentions else { return ServiceName(resource.name, in: own) }
    let destination = resource.spec.member("destination")
    let named = destination.text("namespace")
    let isChosen = !named.isEmpty && resource.namespace == placement.mirror?.installation
    return ServiceName(destination.text("name"), in: isChosen ? placement.home.with(namespace: named) : own)
  }

  private static let scopes = ["namespace", "partition"]
  /// The fields that are maps with user-defined keys.
  private static let maps = ["config", "meta", "arguments", "add", "set"]

  /// Removes empty scope fields, because templates and consul-k8s write `namespace: ""` for the default.
  private static func withoutEmptyScopes(_ value: Dynamic) -> Dynamic {
    if let elements = value.array { return .array(elements.map(withoutEmptyScopes)) }
    guard let members = value.object else { return value }
    let kept = members.filter { $0.value != "" || !(scopes + ["samenessGroup"]).contains($0.key) }
    return .object(
      DynamicObject(kept.map { ($0.key, maps.contains($0.key) ? $0.value : withoutEmptyScopes($0.value)) }))
  }

  /// - Throws: for what the servers would refuse whatever other entries there are.
  func entry(of resource: KubernetesObject, _ placement: Placement) throws(ObjectProblem) -> ConfigEntry {
    let name = entryName(of: resource, placement)
    _ = try placement.validScope(of: resource.namespace)
    var body = Self.withoutEmptyScopes(resource.spec)
    let identifying = ["kind", "name"] + (placement.hasTenancy ? Self.scopes : [])
    if let member = body.object?.first(where: { identifying.contains($0.key.lowercased()) }) {
      throw ObjectProblem("spec.\(member.key): this field is derived from the resource's kind and name; remove it")
    }
    if let only = entryKind.onlyName, resource.name != only {
      throw ObjectProblem("metadata.name: a \(rawValue) must have the name \(only.goQuoted)")
    }
    if self == .serviceIntentions {
      try checkDestination(body.texts("destination"), is: name)
      body.set("destination", nil)
    }
    body.set("Kind", .string(entryKind.rawValue))
    if self != .mesh { body.set("Name", .string(name.name)) }
    do throws(ConfigEntryError) {
      let entry = try ConfigEntry(body: body, acceptsNamespaces: placement.hasTenancy)
      _ = try entry.prepared(in: placement.hasTenancy ? name.scope : nil)
      return entry
    } catch {
      throw ObjectProblem("spec: \(error)")
    }
  }

  private func checkDestination(_ members: [String: String], is name: ServiceName) throws(ObjectProblem) {
    if name.name.isEmpty { throw ObjectProblem("spec.destination.name is missing") }
    for (key, value) in members where key != "name" && (key, value) != ("partition", name.partition) {
      guard key == "namespace" else { throw ObjectProblem("spec.destination.\(key) is not supported") }
      guard name.scope.with(namespace: value) == name.scope else {
        throw ObjectProblem("spec.destination.namespace: this resource can only write into \(name.namespace.goQuoted)")
      }
    }
  }
}

/// What the controller knows of a custom resource.
struct CustomResource: Sendable, Equatable {
  let name: String
  let namespace: String
  let uid: String
  let generation: Int64
  let createdAt: String
  let entryName: ServiceName
  let entry: Result<ConfigEntry, ObjectProblem>
  /// Whether it may replace an entry that somebody else has written.
  let migrates: Bool
  let status: SyncStatus?
  let release: FinalizerRelease?

  var key: String { "\(namespace)/\(name)" }

  /// Returns nil for a resource that is being deleted without waiting for this controller.
  init?(_ resource: KubernetesObject, _ kind: CustomResourceKind, _ placement: Placement) {
    release = FinalizerRelease(resource)
    if resource.isTerminating, release == nil { return nil }
    name = resource.name
    namespace = resource.namespace
    uid = resource.uid
    generation = resource.generation
    createdAt = resource.createdAt
    entryName = kind.entryName(of: resource, placement)
    entry = Result { () throws(ObjectProblem) in try kind.entry(of: resource, placement) }
    migrates = resource.annotations[Annotations.prefix + "migrate-entry"] == "true"
    status = resource.status.items("conditions").first { $0.text("type") == "Synced" }.map {
      SyncStatus(reason: $0.text("reason"), message: $0.text("message"), generation: $0["observedGeneration"]?.int ?? 0)
    }
  }
}

/// The condition `Synced` of a resource.
struct SyncStatus: Sendable, Equatable {
  /// Empty if the entry is in effect.
  var reason = ""
  var message = ""
  let generation: Int64

  func json(at time: Timestamp) -> Dynamic {
    let now = Dynamic.string(Timestamp(unixSeconds: time.unixSeconds).description)
    let condition: Dynamic = [
      "type": "Synced", "status": reason.isEmpty ? "True" : "False", "reason": .string(reason),
      "message": .string(message), "observedGeneration": .int(generation), "lastTransitionTime": now,
    ]
    return reason.isEmpty ? ["conditions": [condition], "lastSyncedTime": now] : ["conditions": [condition]]
  }
}

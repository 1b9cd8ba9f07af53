import Logging
import Model

/// The collections that the controller watches for the Gateway API.
struct GatewayWatches: Sendable {
  let accounts: ManagedObjects
  let secrets: ManagedObjects
  let deployments: ManagedObjects
  let services: ManagedObjects
  private let collections: [GatewayCollection: ResourceCache<KubernetesObject>]
  private let namespaces: ResourceCache<KubernetesObject>
  private let slices: ResourceCache<ServiceEndpoints>
  private let allPods: ResourceCache<PodAddresses>?

  /// The newest `group/version` that has each collection. Only classes and Gateways are required.
  static func versions(_ api: KubernetesAPI) async throws -> [GatewayCollection: String] {
    var found: [GatewayCollection: String] = [:]
    for group in Set(GatewayCollection.allCases.map(\.group)) {
      for version in try await api.get("/apis/\(group)")?.json.items("versions").map({ $0.text("groupVersion") }) ?? []
      {
        let names = try await api.get("/apis/\(version)")?.json.items("resources").map { $0.text("name") } ?? []
        for collection in names.compactMap(GatewayCollection.init) where collection.group == group {
          found[collection] = found[collection] ?? version
        }
      }
    }
    guard found[.classes] != nil, found[.gateways] != nil else {
      throw ObjectProblem("install its custom resource definitions")
    }
    return found
  }

  init(
    _ versions: [GatewayCollection: String], followsAllPods: Bool, _ api: KubernetesAPI,
    changed: @escaping @Sendable () -> Void
  ) {
    func managed(_ kind: ObjectKind) -> ManagedObjects {
      ManagedObjects(kind, for: "gateway", in: nil, api, changed: changed)
    }
    accounts = managed(.serviceAccount)
    secrets = managed(.secret)
    deployments = managed(.deployment)
    services = managed(.service)
    collections = Dictionary(
      uniqueKeysWithValues: versions.map { collection, version in
        (collection, ResourceCache("/apis/\(version)/\(collection.rawValue)", api, changed: changed) { $0 })
      })
    namespaces = ResourceCache("/api/v1/namespaces", api, changed: changed) { $0 }
    slices = ResourceCache(ObjectKind.endpointSlice.path(in: nil), api, changed: changed) {
      ServiceEndpoints($0)
    }
    allPods = followsAllPods ? ResourceCache("/api/v1/pods", api, changed: changed) { PodAddresses($0) } : nil
  }

  private var objectCaches: [ResourceCache<KubernetesObject>] {
    Array(collections.values) + [namespaces] + [accounts, secrets, deployments, services].map(\.cache)
  }

  /// Runs until the task is cancelled.
  func follow(logger: Logger) async {
    await withTaskGroup(of: Void.self) { tasks in
      for cache in objectCaches { tasks.addTask { await cache.follow(logger: logger) } }
      tasks.addTask { await slices.follow(logger: logger) }
      tasks.addTask { await allPods?.follow(logger: logger) }
    }
  }

  /// The current inputs; nil until every list is complete.
  var inputs: GatewayInputs? {
    guard objectCaches.allSatisfy({ $0.values != nil }), let slices = slices.values,
      let pods = allPods == nil ? [] : allPods?.values
    else { return nil }
    var inputs = GatewayInputs()
    inputs.objects = collections.compactMapValues(\.values)
    inputs.slices = slices
    inputs.allPods = pods
    for namespace in namespaces.values ?? [] { inputs.namespaces[namespace.name] = namespace.labels }
    for account in accounts.cache.values ?? [] { inputs.accounts[GatewayWorkload.gatewayKey(of: account)] = account }
    return inputs
  }
}

public import Model

/// A node in the catalog, listed by itself or with a service instance.
public struct CatalogNode: Sendable, Equatable {
  public var id: String
  public var name: String
  public var address: String
  public var datacenter: String
  public var taggedAddresses: [String: String]
  public var meta: [String: String]

  init(_ json: Dynamic, metaMember: String) throws(ClientError) {
    id = try json.text("ID")
    name = try json.text("Node")
    address = try json.text("Address")
    datacenter = try json.text("Datacenter")
    taggedAddresses = try json.textMap("TaggedAddresses")
    meta = try json.textMap(metaMember)
  }
}

/// `/v1/catalog`
public struct Catalog: Sendable {
  let client: ConsulClient

  /// Names of the known datacenters, nearest first.
  public func datacenters() async throws -> [String] {
    try await client.perform(APIRequest("GET", "/v1/catalog/datacenters")).texts()
  }

  public func nodes(_ options: QueryOptions = QueryOptions()) async throws -> Answer<[CatalogNode]> {
    let response = try await client.perform(APIRequest("GET", "/v1/catalog/nodes", options))
    return Answer(
      value: try response.list().map { try CatalogNode($0, metaMember: "Meta") }, metadata: response.metadata)
  }

  /// The nodes of a service, once for each instance.
  public func nodes(
    ofService name: String, _ options: QueryOptions = QueryOptions()
  ) async throws -> Answer<[CatalogNode]> {
    let response = try await client.perform(APIRequest("GET", "/v1/catalog/service/" + name, options))
    return Answer(
      value: try response.list().map { try CatalogNode($0, metaMember: "NodeMeta") }, metadata: response.metadata)
  }

  /// Service names with the tags of all their instances.
  public func services(_ options: QueryOptions = QueryOptions()) async throws -> Answer<[String: [String]]> {
    let response = try await client.perform(APIRequest("GET", "/v1/catalog/services", options))
    var services: [String: [String]] = [:]
    for (name, tags) in try response.members() {
      let tags: [String] = try tags.read(name)
      services[name] = tags
    }
    return Answer(value: services, metadata: response.metadata)
  }

  /// The services of a node, given by name or id, with the tags of their instances there.
  public func services(
    onNode node: String, _ options: QueryOptions = QueryOptions()
  ) async throws -> Answer<[String: [String]]> {
    let response = try await client.perform(APIRequest("GET", "/v1/catalog/node/" + node, options))
    var services: [String: [String]] = [:]
    for (_, service) in try response.json().members("Services") {
      let name = try service.text("Service")
      services[name, default: []] += try service.texts("Tags")
    }
    return Answer(value: services, metadata: response.metadata)
  }

  /// The instances that are registered on a node.
  public func instances(onNode node: String, _ options: QueryOptions = QueryOptions()) async throws -> Answer<
    [Consul.Service]
  > {
    try await client.read(APIRequest("GET", "/v1/catalog/node-services/" + node, options))
      .map { (list: Dynamic) in try list.elements("Services").map { try $0.read("Services") } }
  }

  /// Registers a node that has no agent, with a service and checks. On an agent's node, anti-entropy would remove them.
  public func register(
    _ node: Consul.Node, service: Consul.Service? = nil, checks: [Consul.HealthCheck] = [],
    _ options: QueryOptions = QueryOptions()
  ) async throws {
    var members = try node.document().object ?? DynamicObject()
    members["NodeMeta"] = members["Meta"]
    members["Meta"] = nil
    members["Service"] = try service?.document()
    members["Checks"] = .array(try checks.map { try $0.document() })
    members["Datacenter"] = .string(datacenter(options))
    try await client.perform(APIRequest("PUT", "/v1/catalog/register", options, body: Dynamic.object(members).body))
  }

  /// Removes a node with everything on it.
  public func deregister(node: String, _ options: QueryOptions = QueryOptions()) async throws {
    try await deregister(["Node": node], options)
  }

  public func deregister(service id: String, onNode node: String, _ options: QueryOptions = QueryOptions()) async throws
  {
    try await deregister(["Node": node, "ServiceID": id], options)
  }

  public func deregister(check id: String, onNode node: String, _ options: QueryOptions = QueryOptions()) async throws {
    try await deregister(["Node": node, "CheckID": id], options)
  }

  private func deregister(_ names: KeyValuePairs<String, String>, _ options: QueryOptions) async throws {
    // Without an id, the whole node would be deregistered.
    if let empty = names.first(where: \.value.isEmpty) {
      throw ClientError.configuration("\(empty.key) must not be empty")
    }
    let members = DynamicObject(names.map { ($0, .string($1)) } + [("Datacenter", .string(datacenter(options)))])
    try await client.perform(APIRequest("PUT", "/v1/catalog/deregister", options, body: Dynamic.object(members).body))
  }

  /// Catalog writes carry the datacenter in their bodies.
  private func datacenter(_ options: QueryOptions) -> String {
    options.datacenter ?? client.configuration.datacenter ?? ""
  }
}

extension ConsulClient {
  public var catalog: Catalog { Catalog(client: self) }
}

import ConsulClient
import Model
import ProconsulDNS

/// Derives the questions of a rehearsal from what the copy contains.
struct RehearsalQuestions {
  /// Reads from the copy; null if it has no answer.
  typealias Read = (APIRequest) async throws -> Dynamic
  /// How many services, nodes and intentions get the questions that not all of them get.
  private static let sampleSize = 300
  private static let tokensMax = 20
  /// For each token: how many of the services and keys that it may read are tried, and how many of the others.
  private static let probesPerToken = 4
  /// Stands for the wildcard of an intention.
  private static let otherService = "any-other-service"

  let read: Read
  let domain: String
  /// The services of both sides, sorted.
  let services: [String]
  /// The size of each key's value in bytes, for the keys of both sides.
  let keys: [String: Int]
  /// The tokens of the snapshot, with their secrets.
  let tokens: [Dynamic]

  func catalog() -> [Question] {
    [.get(.services, "/v1/catalog/nodes", as: .records(identity: ["Node"]))]
      + services.flatMap { name in
        ["/v1/catalog/service/:service", "/v1/health/service/:service"].map { .get(.services, $0, name) }
      }
  }

  func names() async throws -> [Question] {
    let nodes = try await read(.get("/v1/catalog/nodes")).elements.compactMap { $0["Node"]?.string }
    return services.sample(Self.sampleSize).flatMap { lookups($0, "service", [.a, .srv], after: [Self.health($0)]) }
      + nodes.sample(Self.sampleSize).flatMap { lookups($0, "node", [.a], after: [.get("/v1/catalog/node/\($0)")]) }
  }

  func preparedQueries() async throws -> [Question] {
    var questions = [Question.get(.queries, "/v1/query", as: .records(identity: ["ID"]))]
    for query in try await read(.get("/v1/query")).elements {
      let id = query["ID"]?.string ?? ""
      let prefix = query["Name"]?.string ?? ""
      let isTemplate = query["Template"]?["Type"]?.isBlank == false
      for name in isTemplate ? services.sample(3).map({ prefix + $0 }) : [prefix] {
        let request = APIRequest.get("/v1/query/\(name.isEmpty ? id : name)/execute")
        let answer = try await read(request)
        let instances = answer["Nodes"]?.elements ?? []
        // Without a local instance, Consul would ask other datacenters and peers, which the copy cannot.
        let mayFailOver = query["Service"]?["Failover"]?.isBlank == false
        if mayFailOver, instances.isEmpty || answer["Failovers"] != 0 { continue }
        let service = (answer["Service"] ?? query["Service"]?["Service"])?.string ?? ""
        var dependencies = [.get("/v1/query"), Self.health(service)]
        if query["Service"]?["Connect"] == true { dependencies += Self.mesh(service, instances) }
        dependencies += tokens.filter { $0["SecretID"] == query["Token"] }.flatMap(APIRequest.permissions)
        questions.append(
          Question(
            area: .queries, route: "GET /v1/query/:query/execute", item: name.isEmpty ? String(id.prefix(8)) : name,
            subject: .http(request), dependencies: dependencies))
        questions += lookups(name, "query", [.srv], after: dependencies)
      }
    }
    return questions
  }

  func keyValues() -> [Question] {
    let shape = AnswerComparison.Shape.records(identity: ["Key"])
    return KeyBatch.plan(keys).map {
      switch $0 {
      case .key(let key): .get(.kv, "/v1/kv/:key", key, as: shape)
      case .prefix(let prefix): .get(.kv, "/v1/kv/:key", prefix, with: [("recurse", "")], as: shape)
      }
    }
  }

  func mesh() async throws -> [Question] {
    var questions: [Question] = []
    var configured: Set<String> = []
    for kind in MeshRules.entryKinds {
      questions.append(.get(.configEntries, "/v1/config/\(kind)", as: .records(identity: ["Name"])))
      guard ["service-router", "service-splitter", "service-resolver"].contains(kind) else { continue }
      configured.formUnion(try await read(.get("/v1/config/\(kind)")).elements.compactMap { $0["Name"]?.string })
    }
    for name in configured.union(services.sample(Self.sampleSize)).sorted() {
      let proxies = try await read(.get("/v1/health/connect/\(name)")).elements
      let dependencies = Self.mesh(name, proxies)
      questions.append(.get(.chains, "/v1/discovery-chain/:service", name, as: .chain, after: dependencies))
      if !proxies.isEmpty {
        questions.append(.get(.services, "/v1/health/connect/:service", name, after: dependencies))
      }
    }
    return questions
  }

  func intentions() async throws -> [Question] {
    let all = APIRequest.get("/v1/connect/intentions")
    var pairs: Set = [[Self.otherService, Self.otherService]]
    for intention in try await read(all).elements.sample(Self.sampleSize) {
      let names = ["SourceName", "DestinationName"].map { intention[$0]?.string ?? "*" }
      let pair = names.map { $0 == "*" ? Self.otherService : $0 }
      pairs.formUnion([pair, pair.reversed(), [Self.otherService, pair[1]]])
    }
    let identity = ["SourcePeer", "SourceSamenessGroup", "SourceName", "DestinationName"]
    // Since Consul 1.9, the intentions of a destination are one config entry, whose indexes they share.
    let shape = AnswerComparison.Shape.records(identity: identity, ignored: ["Hash", "CreateIndex", "ModifyIndex"])
    return [.get(.intentions, all.path, as: shape)]
      + pairs.sorted { $0.lexicographicallyPrecedes($1) }.map { pair in
        .get(
          .intentions, all.path + "/check", pair.joined(separator: " to "),
          with: [("source", pair[0]), ("destination", pair[1])], after: [all])
      }
  }

  /// Tries tokens with different permissions on both sides of their limits.
  func permissions() async throws -> [Question] {
    var seen: Set<String> = []
    let links = ["Policies", "Roles", "ServiceIdentities", "NodeIdentities", "TemplatedPolicies"]
    // A token that expires during the rehearsal changes without a new index.
    let distinct = tokens.filter { token in
      token["ExpirationTime"] == nil && seen.insert(links.map { token[$0]?.json ?? "" }.joined()).inserted
    }
    // Agents redirect a path with an empty segment.
    let keyNames = keys.keys.filter { KeyBatch.isReadable($0) && !"/\($0)".contains("//") }.sorted()
    var questions: [Question] = []
    for token in distinct.sample(Self.tokensMax) {
      var request = APIRequest.get("/v1/catalog/services")
      request.token = token["SecretID"]?.string
      let visibleServices = try await read(request).object?.map(\.key) ?? []
      request.path = "/v1/kv/"
      request.add("keys")
      let visibleKeys = try await read(request).elements.compactMap(\.string)
      let probes =
        Self.probes(services, visibleServices).map { Question.get(.acl, "/v1/health/service/:service", $0) }
        + Self.probes(keyNames, visibleKeys).map { .get(.acl, "/v1/kv/:key", $0) }
      questions += probes.map { $0.asked(by: token) }
    }
    return questions
  }

  private static func probes(_ names: [String], _ visible: [String]) -> [String] {
    let visible = Set(visible)
    return [true, false].flatMap { side in names.filter { visible.contains($0) == side }.sample(probesPerToken) }
  }

  /// Nothing for a name that is more than one label, which DNS would take for a tag or a datacenter.
  private func lookups(
    _ name: String, _ kind: String, _ types: [DNSRecordType], after dependencies: [APIRequest]
  ) -> [Question] {
    guard name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") }),
      let full = try? DNSName("\(name).\(kind).\(domain)")
    else { return [] }
    return types.map {
      Question(
        area: .dns, route: "\($0) :\(kind).\(kind).\(domain)", item: name,
        subject: .dns(DNSQuestion(name: full, type: $0)), dependencies: dependencies)
    }
  }

  private static func health(_ service: String) -> APIRequest { .get("/v1/health/service/\(service)") }

  /// The reads that cover a service's proxies and all config entries, which share one index. The proxies' own services
  /// are among them because, in Consul 1.8, the index of the first read may ignore a deregistration.
  private static func mesh(_ service: String, _ proxies: [Dynamic]) -> [APIRequest] {
    [.get("/v1/health/connect/\(service)"), .get("/v1/config/proxy-defaults")]
      + Set(proxies.compactMap { $0["Service"]?["Service"]?.string }).sorted().map(health)
  }
}

extension Array {
  /// At most `limit` elements, spread evenly.
  fileprivate func sample(_ limit: Int) -> [Element] {
    count <= limit ? self : (0..<limit).map { self[$0 * count / limit] }
  }
}

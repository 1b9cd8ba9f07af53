import Basics
import ConsulClient
import Logging
import Model

/// Creates peerings from PeeringAcceptor and PeeringDialer resources. The peering token is exchanged through a Secret.
struct PeeringWriter: Sendable {
  enum Role: String, CaseIterable, Sendable {
    case acceptor = "PeeringAcceptor"
    case dialer = "PeeringDialer"

    var kind: ObjectKind { ObjectKind(CustomResourceKind.apiVersion, rawValue) }
  }

  /// The Secret that a resource names.
  struct TokenPlace {
    let secret: String
    let key: String

    init(_ resource: KubernetesObject) throws(ObjectProblem) {
      let named = resource.spec.member("peer").member("secret")
      secret = named.text("name")
      key = named.text("key")
      guard secret.isPlainName, key.isPlainName else { throw ObjectProblem("spec.peer.secret needs a name and a key") }
      guard ["", "kubernetes"].contains(named.text("backend")) else {
        throw ObjectProblem("spec.peer.secret.backend must be kubernetes")
      }
    }
  }

  /// The key in a peering's metadata that holds the version of the acceptor's token, or a digest of the dialer's token.
  private static let tokenKey = "k8s-token"

  let cluster: String
  let client: ConsulClient
  let api: KubernetesAPI
  let logger: Logger

  func reconcile(_ resources: [(role: Role, object: KubernetesObject)], _ round: Round) async throws {
    let listed = try await client.perform(APIRequest("GET", "/v1/peerings")).json().array ?? []
    let peerings = Dictionary(listed.map { ($0.text("Name"), $0) }) { first, _ in first }
    var claimed: Set<String> = []
    for (role, resource) in resources.sorted(by: { KubernetesObject.isOlder($0.object, $1.object) }) {
      let reference = ObjectReference(role.kind, resource)
      let peering = peerings[resource.name]
      if resource.isTerminating {
        try await FinalizerRelease(resource)?.carryOut(for: reference, round)
        continue
      }
      let condition: Condition
      if resource.namespace != api.namespace {
        condition = .failed(
          "Synced", "InvalidSpec",
          "the controller uses only Secrets of its own namespace; move this to \(api.namespace)")
      } else if !claimed.insert(resource.name).inserted {
        condition = .failed("Synced", "DuplicateResource", "another resource defines this peering")
      } else if let peering, !isOwn(peering) {
        condition = .failed(
          "Synced", "ExternallyManagedConfigError",
          "the peering was not created from this cluster, so it is left unchanged")
      } else if let failure = try await round.write(
        "make the peering", for: reference, { try await maintain(resource, as: role, peering) })
      {
        guard failure.affects("Synced", in: resource.status, generation: resource.generation) else { continue }
        condition = .failed("Synced", failure.reason, failure.message)
      } else {
        condition = .met("Synced", peering?.text("State") ?? "PENDING")
      }
      let status: Dynamic = [
        "conditions": [condition].json(
          replacing: resource.status, generation: resource.generation, now: WallClock.now())
      ]
      if !resource.status.includes(status) {
        try await round.publish(status, of: reference, ifVersion: resource.version)
      }
    }
    for (name, peering) in peerings
    where isOwn(peering) && !claimed.contains(name) && peering.text("State") != "DELETING" {
      try await round.attempt("delete the peering \(name)", for: nil) {
        try await client.perform(APIRequest("DELETE", "/v1/peering/\(name)"))
        logger.info("deleted a peering", metadata: ["name": "\(name)"])
      }
    }
  }

  private func isOwn(_ peering: Dynamic) -> Bool { peering.texts("Meta")[MetaKey.cluster.rawValue] == cluster }

  private func maintain(_ resource: KubernetesObject, as role: Role, _ peering: Dynamic?) async throws {
    let place = try TokenPlace(resource)
    let path = ObjectReference(.secret, place.secret, in: api.namespace).path
    let secret = try await api.get(path)
    let used = peering?.texts("Meta")[Self.tokenKey]
    switch role {
    case .acceptor: try await accept(resource, into: place, at: path, replacing: secret, version: used)
    // A token works only once, so the same token is retried only until it has succeeded.
    case .dialer:
      try await dial(
        resource, with: secret?.json.texts("data")[place.key], unless: peering?.text("State") == "PENDING" ? nil : used)
    }
  }

  private func accept(
    _ resource: KubernetesObject, into place: TokenPlace, at path: String, replacing secret: KubernetesObject?,
    version used: String?
  ) async throws {
    if let secret,
      !secret.json.member("metadata").items("ownerReferences").contains(where: { $0.text("uid") == resource.uid })
    {
      throw ObjectProblem("the Secret \(place.secret) belongs to something else; choose another name")
    }
    let annotation = Annotations.prefix + "peering-version"
    let version = resource.annotations[annotation] ?? "0"
    if used == version, secret?.annotations[annotation] == version, secret?.json.texts("data")[place.key] != nil {
      return
    }
    let token = try await post("token", resource, marked: version).text("PeeringToken")
    let owner = resource.ownerReference(apiVersion: CustomResourceKind.apiVersion, kind: Role.acceptor.rawValue)
    try await api.apply(
      path,
      [
        "apiVersion": "v1", "kind": "Secret", "data": Dynamic(texts: [place.key: Base64.encode(Array(token.utf8))]),
        "metadata": [
          "name": .string(place.secret), "annotations": Dynamic(texts: [annotation: version]),
          "ownerReferences": [owner],
        ],
      ])
    logger.info("generated a peering token", metadata: ["name": "\(resource.name)"])
  }

  /// - Parameter used: the digest of the token that has established the peering.
  private func dial(_ resource: KubernetesObject, with data: String?, unless used: String?) async throws {
    guard let bytes = data.flatMap({ try? Base64.decode($0).get() }) else {
      if used != nil { return }
      throw ObjectProblem("the Secret of spec.peer.secret does not exist, or lacks that key")
    }
    let token = String(decoding: bytes, as: UTF8.self).trimmed
    if used == Identifier.derived(from: token) { return }
    _ = try await post("establish", resource, marked: Identifier.derived(from: token), token: token)
    logger.info("established a peering", metadata: ["name": "\(resource.name)"])
  }

  private func post(_ action: String, _ resource: KubernetesObject, marked mark: String, token: String? = nil)
    async throws -> Dynamic
  {
    let meta = [MetaKey.cluster.rawValue: cluster, MetaKey.externalSource.rawValue: "kubernetes", Self.tokenKey: mark]
    var body: Dynamic = ["PeerName": .string(resource.name), "Meta": Dynamic(texts: meta)]
    body.set("PeeringToken", token.map(Dynamic.string))
    return try await client.perform(APIRequest("POST", "/v1/peering/\(action)", body: Array(body.json.utf8))).json()
  }
}

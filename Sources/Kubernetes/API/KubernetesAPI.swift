import Basics
import ConsulClient
import Model

/// # Kubernetes
///
/// Puts pods into the mesh. It uses the HTTP APIs of Kubernetes and of the servers, and nothing of an agent's internals.
///
///     API server ─ admission ─▶ Webhook ─▶ SidecarInjection
///          └─ list, watch ─▶ ResourceCache ─▶ Controller ─▶ catalog, tokens, config entries
///
/// Every part compares what is with what should be, so nothing depends on having seen an event.
///
/// This type is the API server, as a pod's service account sees it.
package struct KubernetesAPI: Sendable {
  static let accountFolder = "/var/run/secrets/kubernetes.io/serviceaccount"

  /// Sends a request and returns the body of a response with status 200, piece by piece.
  typealias Stream = @Sendable (APIRequest) async throws -> BodyStream
  typealias Send = @Sendable (APIRequest) async throws -> APIResponse

  let url: String
  /// The namespace of this pod.
  package let namespace: String
  let send: Send
  let stream: Stream

  init(url: String, namespace: String, send: @escaping Send, stream: @escaping Stream) {
    self.url = url
    self.namespace = namespace
    self.send = send
    self.stream = stream
  }

  /// - Throws: `ClientError.configuration` outside of a pod.
  package init(environment: [String: String]) throws {
    guard let host = environment["KUBERNETES_SERVICE_HOST"],
      let port = Int(environment["KUBERNETES_SERVICE_PORT"] ?? "")
    else { throw ClientError.configuration("This command runs in a pod: KUBERNETES_SERVICE_HOST is not set") }
    var configuration = ClientConfiguration(address: AgentAddress(endpoint: .host(host, port: port), isSecure: true))
    configuration.tls.authorityFile = "\(Self.accountFolder)/ca.crt"
    configuration.connectTimeout = .seconds(5)
    configuration.responseTimeout = .seconds(30)
    let client = try ConsulClient(configuration)
    self.init(
      url: "https://\(HostAndPort.join(host, port))",
      namespace: try FileReader.readTrimmed("\(Self.accountFolder)/namespace"),
      send: { try await client.send(Self.authorized($0)) }, stream: { try await client.stream(Self.authorized($0)) })
  }

  /// The kubelet replaces the token before it expires.
  private static func authorized(_ request: APIRequest) throws -> APIRequest {
    var request = request
    request.headers.append(("Authorization", "Bearer " + (try FileReader.readTrimmed("\(accountFolder)/token"))))
    return request
  }

  /// Nil if the object does not exist.
  func get(_ path: String) async throws -> KubernetesObject? {
    do {
      return try await perform(APIRequest("GET", path))
    } catch let error as ClientError where error.isNotFound {
      return nil
    }
  }

  /// Changes the members that `changes` has (RFC 7386).
  ///
  /// - Parameter version: makes the change fail with 409 unless the object still has this version.
  @discardableResult
  func patch(_ path: String, _ changes: Dynamic, ifVersion version: String? = nil) async throws -> KubernetesObject {
    var changes = changes
    if let version {
      var metadata = changes.member("metadata")
      metadata.set("resourceVersion", .string(version))
      changes.set("metadata", metadata)
    }
    var request = APIRequest("PATCH", path, body: Array(changes.json.utf8))
    request.headers.append(("Content-Type", "application/merge-patch+json"))
    return try await perform(request)
  }

  func create(_ object: Dynamic, in collection: String) async throws {
    var request = APIRequest("POST", collection, body: Array(object.json.utf8))
    request.headers.append(("Content-Type", "application/json"))
    _ = try await perform(request)
  }

  /// Creates an object by server-side apply. Unlike a POST, the request names the object, so a role can allow it for
  /// specific names.
  func apply(_ path: String, _ object: Dynamic) async throws {
    var request = APIRequest("PATCH", path, body: Array(object.json.utf8))
    request.add("fieldManager", "consul")
    request.add("force", "true")
    request.headers.append(("Content-Type", "application/apply-patch+yaml"))
    _ = try await perform(request)
  }

  func delete(_ path: String) async throws {
    do { _ = try await perform(APIRequest("DELETE", path)) } catch let error as ClientError where error.isNotFound {}
  }

  /// Passes on all objects of a collection as of one moment, a page at a time.
  ///
  /// - Returns: the version from which to watch.
  @discardableResult
  func list(_ path: String, labels: String? = nil, _ take: (KubernetesObject) -> Void) async throws -> String {
    var cursor = ""
    while true {
      let parameters: KeyValuePairs = ["labelSelector": labels, "limit": "500", "continue": cursor]
      let page = try await perform(APIRequest("GET", path, QueryOptions(), parameters))
      guard page.json["items"] != nil, !page.version.isEmpty else {
        throw ClientError.malformedResponse("\(path) is not a list")
      }
      for item in page.json.items("items") { take(KubernetesObject(item)) }
      cursor = page.json.member("metadata").text("continue")
      if cursor.isEmpty { return page.version }
    }
  }

  private func perform(_ request: APIRequest) async throws -> KubernetesObject {
    let response = try await send(request)
    guard (200..<300).contains(response.status) else {
      let message = (try? response.json())?["message"]?.string
      throw ClientError.unexpectedStatus(code: response.status, body: message ?? response.text.trimmed)
    }
    return KubernetesObject(try response.json())
  }
}

extension ClientError {
  /// Whether somebody else has changed the object since it was read.
  var isConflict: Bool { if case .unexpectedStatus(409, _) = self { true } else { false } }
}

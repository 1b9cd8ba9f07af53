import Basics
import Crypto
import Model
import ProconsulAgent
import ProconsulCloudJoin
import ProconsulHTTPServer
import ProconsulOutbound
import ProconsulXML

/// A container of Azure Blob Storage (https://learn.microsoft.com/rest/api/storageservices/blob-service-rest-api).
struct AzureContainer: Bucket {
  enum Authorization {
    case sharedKey([UInt8])
    case bearer(Secret)
  }

  private static let version = "2021-12-02"

  let account: String
  let name: String
  let endpoint: String
  let authorization: Authorization

  static func store(_ settings: AzureSettings) throws(CommandFailure) -> BucketStore {
    guard let cloud = AzureSettings.clouds[settings.environment.uppercased()] else {
      throw CommandFailure(
        "Invalid Azure environment: choose one of \(AzureSettings.clouds.keys.sorted().joined(separator: ", "))")
    }
    let endpoint =
      settings.endpoint.isEmpty
      ? "https://\(settings.account).blob.\(cloud.storage)" : settings.endpoint.withoutFinalSlash
    guard let key = try? Base64.decode(settings.key.revealed).get() else {
      throw CommandFailure("Invalid configuration: account_key is not base64")
    }
    let credentials = AzureCredentials(
      tenant: settings.tenant, client: settings.principal, secret: settings.principalSecret,
      authority: "https://" + cloud.login)
    return BucketStore(url: "\(endpoint)/\(settings.container)", keyPrefix: settings.keyPrefix) {
      var authorization = Authorization.sharedKey(key)
      if key.isEmpty {
        authorization = .bearer(
          try await credentials.accessToken(
            for: "https://storage.azure.com", on: SystemDiscoveryHost(), retry: .storage))
      }
      return AzureContainer(
        account: settings.account, name: settings.container, endpoint: endpoint, authorization: authorization)
    }
  }

  /// Uploads the file in blocks. The blob appears only when the block list is committed. Azure discards the blocks of
  /// an unfinished upload after a week.
  func upload(_ file: FileParts, to key: String) async throws {
    var list = ""
    for (position, offset) in file.offsets.enumerated() {
      // All block ids of a blob must have the same length.
      let id = Base64.encode(Array(String(100_000_000 + position).utf8))
      try await request(.put, key, ["comp": "block", "blockid": id], body: try file.part(at: offset)).sendToStorage()
      list += "<Latest>\(id)</Latest>"
    }
    let body = #"<?xml version="1.0" encoding="utf-8"?><BlockList>\#(list)</BlockList>"#
    try await request(.put, key, ["comp": "blocklist"], body: Array(body.utf8)).sendToStorage()
  }

  func list(prefix: String, after cursor: String?) async throws -> (objects: [BucketObject], next: String?) {
    var query = ["restype": "container", "comp": "list", "prefix": prefix, "maxresults": "500"]
    query["marker"] = cursor
    let page = try XMLElement(xml: try await request(.get, "", query).sendToStorage().body)
    guard let blobs = page["Blobs"] else { throw CommandFailure("the response is not a list of blobs") }
    let objects = blobs.children.map {
      BucketObject(key: $0["Name"]?.text ?? "", size: Int64($0.first("Content-Length")?.text ?? "") ?? 0)
    }
    return (objects, page["NextMarker"]?.text)
  }

  func read(_ key: String, range: String) async throws -> [UInt8] {
    try await request(.get, key, headers: ["x-ms-range": range]).sendToStorage().body
  }

  /// Accepts 404, because a retried request finds the blob already deleted.
  func delete(_ key: String) async throws { try await request(.delete, key).sendToStorage(accepting: 404) }

  /// - Parameters:
  ///   - key: "" for the container itself.
  ///   - headers: only those that begin with `x-ms-`.
  func request(
    _ method: OutboundRequest.Method, _ key: String, _ query: [String: String] = [:], headers: [String: String] = [:],
    body: [UInt8] = [], now: Timestamp = WallClock.now()
  ) -> OutboundRequest {
    let url = ([endpoint] + ([name[...]] + key.split(separator: "/")).map { FormEncoding.escape(String($0)) }).joined(
      separator: "/")
    let parameters = query.sorted { $0.key < $1.key }.map { (name: $0.key, value: $0.value) }
    let date = String(decoding: HTTPDate.format(unixSeconds: Int(now.unixSeconds)), as: UTF8.self)
    let own = headers.merging(["x-ms-date": date, "x-ms-version": Self.version]) { $1 }.sorted { $0.key < $1.key }
    // With Content-MD5, Azure rejects a body that was damaged in transit.
    let digest = body.isEmpty ? "" : Base64.encode(Array(Insecure.MD5.hash(data: body)))
    var request = OutboundRequest(method, query.isEmpty ? url : "\(url)?\(FormEncoding.encode(parameters))")
    request.body = body
    request.headers = own.map { ($0.key, $0.value) } + (body.isEmpty ? [] : [("Content-MD5", digest)])
    switch authorization {
    case .bearer(let token): request.headers.append(("Authorization", "Bearer \(token.revealed)"))
    case .sharedKey(let secret):
      // "Authorize with Shared Key": a line for each of eleven standard headers, of which the third and fourth are sent.
      var lines =
        [method.rawValue, "", "", body.isEmpty ? "" : String(body.count), digest] + Array(repeating: "", count: 7)
      lines += own.map { "\($0.key):\($0.value)" }
      lines.append("/\(account)\(WebAddress(url)?.target ?? "")")
      lines += parameters.map { "\($0.name):\($0.value)" }
      let code = HMAC<SHA256>.authenticationCode(
        for: Array(lines.joined(separator: "\n").utf8), using: SymmetricKey(data: secret))
      request.headers.append(("Authorization", "SharedKey \(account):\(Base64.encode(Array(code)))"))
    }
    return request
  }
}

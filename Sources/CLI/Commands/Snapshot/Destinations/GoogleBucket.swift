import ProconsulSystem
import Crypto
import Model
import ProconsulAgent
import ProconsulCloudJoin
import ProconsulOutbound

/// A bucket of Google Cloud Storage (https://cloud.google.com/storage/docs/json_api).
struct GoogleBucket: Bucket {
  /// The HTTP status with which Google asks for the next part of an upload.
  private static let incomplete = 308

  let name: String
  let endpoint: String
  let token: Secret

  static func store(_ settings: GoogleSettings) -> BucketStore {
    let endpoint = settings.endpoint.isEmpty ? "https://storage.googleapis.com" : settings.endpoint.withoutFinalSlash
    return BucketStore(url: "gs://\(settings.name)", keyPrefix: settings.keyPrefix) {
      let file = settings.credentialsFile.isEmpty ? nil : settings.credentialsFile
      let token = try await GoogleEnvironment.accessToken(
        scope: "devstorage.read_write", file: file, on: SystemDiscoveryHost(), retry: .storage)
      return GoogleBucket(name: settings.name, endpoint: endpoint, token: token)
    }
  }

  /// Performs a resumable upload. The object appears with the last byte, and only if it matches the announced hash.
  func upload(_ file: FileParts, to key: String) async throws {
    var hash = Insecure.MD5()
    for offset in file.offsets { hash.update(data: try file.part(at: offset)) }
    var begin = request(.post, below: "/upload", query: [("uploadType", "resumable")])
    let metadata: Dynamic = ["name": .string(key), "md5Hash": .string(Base64.encode(Array(hash.finalize())))]
    begin.headers += [("Content-Type", "application/json"), ("X-Upload-Content-Length", String(file.size))]
    begin.body = Array(metadata.json.utf8)
    guard let session = try await begin.sendToStorage().location else {
      throw CommandFailure("the store did not start an upload session")
    }
    var offset: Int64 = 0
    var furthest: Int64 = 0
    var setbacks = 0
    while true {
      checkInvariant(offset <= furthest, "furthest must be the highest offset that the store has acknowledged")
      // The session URL serves as the credential, so the request needs no token.
      var part = OutboundRequest(.put, session)
      part.body = try file.part(at: offset)
      part.headers = [("Content-Range", "bytes \(offset)-\(offset + Int64(part.body.count) - 1)/\(file.size)")]
      let response = try await part.sendToStorage(accepting: Self.incomplete)
      if response.isSuccess { return }
      // Google may have stored fewer bytes than it received. A response without a range means that it has stored
      // nothing.
      guard let last = response.range.map({ Int64($0.split(separator: "-").last ?? "") }) ?? -1, last < file.size - 1
      else {
        throw CommandFailure("the store reports having received bytes that were not sent")
      }
      let start = exchange(&offset, with: last + 1)
      if offset > furthest {
        furthest = offset
        setbacks = 0
      } else if offset <= start {
        setbacks += 1
        guard let pause = RetryRule.storage.pause(after: setbacks) else {
          throw CommandFailure("the upload does not advance beyond byte \(furthest)")
        }
        try await Task.sleep(for: pause)
      }
    }
  }

  func list(prefix: String, after cursor: String?) async throws -> (objects: [BucketObject], next: String?) {
    let query =
      [("prefix", prefix), ("fields", "items(name,size),nextPageToken")] + (cursor.map { [("pageToken", $0)] } ?? [])
    let page = try Dynamic(json: try await request(.get, query: query).sendToStorage().body)
    let objects = (page["items"]?.array ?? []).map {
      BucketObject(key: $0["name"]?.string ?? "", size: Int64($0["size"]?.string ?? "") ?? 0)
    }
    return (objects, page["nextPageToken"]?.string)
  }

  func read(_ key: String, range: String) async throws -> [UInt8] {
    var request = request(.get, key, below: "/download", query: [("alt", "media")])
    request.headers.append(("Range", range))
    return try await request.sendToStorage().body
  }

  /// Accepts 404, because a retried request finds the object already deleted.
  func delete(_ key: String) async throws { try await request(.delete, key).sendToStorage(accepting: 404) }

  /// - Parameter key: nil for the collection of objects.
  private func request(
    _ method: OutboundRequest.Method, _ key: String? = nil, below root: String = "", query: [(String, String)] = []
  ) -> OutboundRequest {
    let path = "\(root)/storage/v1/b/\(FormEncoding.escape(name))/o" + (key.map { "/" + FormEncoding.escape($0) } ?? "")
    var request = OutboundRequest(method, endpoint + path + (query.isEmpty ? "" : "?" + FormEncoding.encode(query)))
    request.headers = [("Authorization", "Bearer \(token.revealed)")]
    return request
  }
}

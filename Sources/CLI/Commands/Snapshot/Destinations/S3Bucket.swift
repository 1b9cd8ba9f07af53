import Basics
import ConsulClient
import Model
import ProconsulAWS
import ProconsulAgent
import ProconsulOutbound
import ProconsulXML

/// A bucket in S3 or in an S3-compatible store.
struct S3Bucket: Bucket {
  private let settings: S3Settings
  private let signer: AWSRequestSigner
  private let address: WebAddress

  static func store(_ settings: S3Settings, variables: [String: String]) throws(CommandFailure) -> BucketStore {
    let given = [
      "AWS_ACCESS_KEY_ID": settings.accessKeyID, "AWS_SECRET_ACCESS_KEY": settings.secretAccessKey,
      "AWS_SESSION_TOKEN": settings.sessionToken, "AWS_ROLE_ARN": settings.role,
      "AWS_ROLE_SESSION_NAME": settings.roleSession, "AWS_WEB_IDENTITY_TOKEN_FILE": settings.webIdentityTokenFile,
    ]
    // Configured credentials replace those of the environment as a whole.
    let merged = (settings.accessKeyID + settings.role).isEmpty ? variables : variables.merging(given) { $1 }
    let named = settings.endpoint.isEmpty ? variables["AWS_S3_ENDPOINT"] ?? "" : settings.endpoint
    let endpoint = named.isEmpty || named.contains("://") ? named : "https://" + named
    guard endpoint.isEmpty || WebAddress(endpoint) != nil else { throw CommandFailure("Invalid S3 endpoint: \(named)") }
    return BucketStore(url: "s3://\(settings.name)", keyPrefix: settings.keyPrefix, staticName: settings.staticName) {
      try await S3Bucket(settings, endpoint: endpoint, variables: merged)
    }
  }

  private init(_ settings: S3Settings, endpoint: String, variables: [String: String]) async throws {
    self.settings = settings
    let sources = AWSCredentialSources(variables: variables, stsEndpoint: settings.stsEndpoint, now: WallClock.now())
    let region = settings.region.isEmpty ? sources.region : settings.region
    signer = try await sources.signer(region: region).value(on: OutboundClient.shared)
    guard let store = WebAddress(endpoint.isEmpty ? signer.endpoint(of: "s3") : endpoint) else {
      throw CommandFailure("invalid region \(region.goQuoted)")
    }
    // The bucket can be a subdomain only if its name is a single label, which a wildcard certificate covers, and the
    // endpoint is not an IP address.
    let isInPath = settings.usesPathStyle || settings.name.contains(".") || IPAddress(store.host) != nil
    let place = isInPath ? "\(store.authority)/\(settings.name)" : "\(settings.name).\(store.authority)"
    guard let address = WebAddress((store.isSecure ? "https://" : "http://") + place) else {
      throw CommandFailure("invalid bucket \(settings.name.goQuoted)")
    }
    self.address = address
  }

  func upload(_ file: FileParts, to key: String) async throws {
    guard file.offsets.count <= 1 else { return try await uploadInParts(file, to: key) }
    var request = StorageRequest(.put, key)
    request.headers = encryption
    request.body = try file.part(at: 0)
    try await perform(request)
  }

  private func uploadInParts(_ file: FileParts, to key: String) async throws {
    var begin = StorageRequest(.post, key, ["uploads": ""])
    begin.headers = encryption
    guard let upload = try await document(begin)["UploadId"]?.text else {
      throw CommandFailure("the store did not start a multipart upload")
    }
    do {
      var parts = ""
      for (position, offset) in file.offsets.enumerated() {
        var part = StorageRequest(.put, key, ["uploadId": upload, "partNumber": String(position + 1)])
        part.body = try file.part(at: offset)
        let tag = try await perform(part).entityTag ?? ""
        parts += "<Part><PartNumber>\(position + 1)</PartNumber><ETag>\(tag)</ETag></Part>"
      }
      var end = StorageRequest(.post, key, ["uploadId": upload])
      end.headers = [("Content-Type", "application/xml")]
      end.body = Array("<CompleteMultipartUpload>\(parts)</CompleteMultipartUpload>".utf8)
      _ = try await document(end)
    } catch {
      // The parts of an unfinished upload are billed until it is aborted.
      _ = try? await perform(StorageRequest(.delete, key, ["uploadId": upload]))
      throw error
    }
  }

  private var encryption: [(name: String, value: String)] {
    let name = "X-Amz-Server-Side-Encryption"
    if !settings.kmsKey.isEmpty { return [(name, "aws:kms"), (name + "-Aws-Kms-Key-Id", settings.kmsKey)] }
    return settings.usesKMS ? [(name, "aws:kms")] : settings.isEncrypted ? [(name, "AES256")] : []
  }

  func list(prefix: String, after cursor: String?) async throws -> (objects: [BucketObject], next: String?) {
    var request = StorageRequest(.get, "", ["list-type": "2", "prefix": prefix])
    request.query["continuation-token"] = cursor
    let page = try await document(request)
    let objects = page.children.filter { $0.name == "Contents" }.map {
      BucketObject(
        key: $0["Key"]?.text ?? "", size: Int64($0["Size"]?.text ?? "") ?? 0,
        modifiedAt: Timestamp($0["LastModified"]?.text ?? ""))
    }
    return (objects, page["IsTruncated"]?.text == "true" ? page["NextContinuationToken"]?.text : nil)
  }

  func read(_ key: String, range: String) async throws -> [UInt8] {
    var request = StorageRequest(.get, key)
    request.headers = [("Range", range)]
    request.answerLimit = FileParts.partSize
    return try await perform(request).body
  }

  func delete(_ key: String) async throws { try await perform(StorageRequest(.delete, key)) }

  @discardableResult
  private func perform(_ request: StorageRequest) async throws -> OutboundResponse {
    try await signer.perform(request, in: address, now: WallClock.now()).value(on: OutboundClient.shared)
  }

  /// S3 may report an error after it has sent the status 200.
  private func document(_ request: StorageRequest) async throws -> XMLElement {
    let document = try XMLElement(xml: try await perform(request).body)
    guard document.name == "Error" else { return document }
    throw CommandFailure("\(document["Code"]?.text ?? "Error"): \(document["Message"]?.text ?? "")")
  }
}

extension AWSCredentialSources {
  /// Looks for credentials in this machine's environment, files and metadata services.
  init(variables: [String: String], stsEndpoint: String, now: Timestamp) {
    self.init(variables: variables, addresses: .standard(sts: stsEndpoint), now: now) { path in
      (try? FileReader.readText(path)).map { String(decoding: $0, as: UTF8.self) }
    }
  }
}

import Basics
import ConsulClient
import Model
import ProconsulAWS
import ProconsulAgent
import ProconsulOutbound
import ProconsulXML
import SystemPackage

/// Archives in a bucket of S3, or of a store with its API.
struct BucketStore: SnapshotStore {
  /// One part is in memory at a time. S3 takes 10,000 parts of at least 5 MiB.
  private static let partSize = 8 << 20

  private let settings: SnapshotAgentSettings.Bucket
  private let variables: [String: String]
  /// "" or with a slash at the end.
  private let folder: String
  private let endpoint: String

  init(_ settings: SnapshotAgentSettings.Bucket, variables: [String: String]) throws(CommandFailure) {
    self.settings = settings
    let given = [
      "AWS_ACCESS_KEY_ID": settings.accessKeyID, "AWS_SECRET_ACCESS_KEY": settings.secretAccessKey,
      "AWS_SESSION_TOKEN": settings.sessionToken, "AWS_ROLE_ARN": settings.role,
      "AWS_ROLE_SESSION_NAME": settings.roleSession, "AWS_WEB_IDENTITY_TOKEN_FILE": settings.webIdentityTokenFile,
    ]
    // Configured credentials replace those of the environment as a whole.
    self.variables = (settings.accessKeyID + settings.role).isEmpty ? variables : variables.merging(given) { $1 }
    folder = settings.keyPrefix.split(separator: "/").map { $0 + "/" }.joined()
    let named = settings.endpoint.isEmpty ? variables["AWS_S3_ENDPOINT"] ?? "" : settings.endpoint
    endpoint = named.isEmpty || named.contains("://") ? named : "https://" + named
    guard endpoint.isEmpty || WebAddress(endpoint) != nil else { throw CommandFailure("Invalid S3 endpoint: \(named)") }
  }

  func place(of id: ArchiveID) -> String { "s3://\(settings.name)/\(key(of: id))" }

  private func key(of id: ArchiveID) -> String {
    settings.staticName.isEmpty ? folder + id.fileName : settings.staticName
  }

  func add(_ path: String, as id: ArchiveID) async throws {
    let key = key(of: id)
    let file = try FileDescriptor.open(path, .readOnly, options: .closeOnExec)
    defer { try? file.close() }
    let bucket = try await connect()
    let size = try file.seek(offset: 0, from: .end)
    if size <= Self.partSize {
      var request = StorageRequest(.put, key)
      request.headers = encryption
      request.body = try Self.part(of: file, at: 0, size: size)
      try await bucket.perform(request)
    } else {
      try await upload(file, size: size, to: key, in: bucket)
    }
  }

  private func upload(_ file: FileDescriptor, size: Int64, to key: String, in bucket: BucketAccess) async throws {
    var begin = StorageRequest(.post, key, ["uploads": ""])
    begin.headers = encryption
    guard let upload = try await bucket.document(begin)["UploadId"]?.text else {
      throw CommandFailure("the store has not begun an upload")
    }
    do {
      var parts = ""
      for (position, offset) in stride(from: 0, to: size, by: Self.partSize).enumerated() {
        try Task.checkCancellation()
        var part = StorageRequest(.put, key, ["uploadId": upload, "partNumber": String(position + 1)])
        part.body = try Self.part(of: file, at: offset, size: size)
        let tag = try await bucket.perform(part).entityTag ?? ""
        parts += "<Part><PartNumber>\(position + 1)</PartNumber><ETag>\(tag)</ETag></Part>"
      }
      var end = StorageRequest(.post, key, ["uploadId": upload])
      end.headers = [("Content-Type", "application/xml")]
      end.body = Array("<CompleteMultipartUpload>\(parts)</CompleteMultipartUpload>".utf8)
      _ = try await bucket.document(end)
    } catch {
      // The parts of an unfinished upload are billed until it is aborted.
      _ = try? await bucket.perform(StorageRequest(.delete, key, ["uploadId": upload]))
      throw error
    }
  }

  private static func part(of file: FileDescriptor, at offset: Int64, size: Int64) throws -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: min(partSize, Int(size - offset)))
    let count = try bytes.withUnsafeMutableBytes { try file.read(fromAbsoluteOffset: offset, into: $0) }
    guard count == bytes.count else { throw CommandFailure("the archive has changed during its upload") }
    return bytes
  }

  private var encryption: [(name: String, value: String)] {
    let name = "X-Amz-Server-Side-Encryption"
    if !settings.kmsKey.isEmpty { return [(name, "aws:kms"), (name + "-Aws-Kms-Key-Id", settings.kmsKey)] }
    return settings.usesKMS ? [(name, "aws:kms")] : settings.isEncrypted ? [(name, "AES256")] : []
  }

  /// None under a static name, whose versions the bucket manages.
  func archives() async throws -> [StoredArchive] {
    guard settings.staticName.isEmpty else { return [] }
    let bucket = try await connect()
    var request = StorageRequest(.get, "", ["list-type": "2", "prefix": folder + "consul-"])
    var found: [StoredArchive] = []
    repeat {
      let page = try await bucket.document(request)
      for object in page.children where object.name == "Contents" {
        guard let id = ArchiveID(fileName: object["Key"]?.text.dropFirst(folder.count) ?? "") else { continue }
        found.append(StoredArchive(id: id, size: object["Size"].flatMap { Int64($0.text) } ?? 0))
      }
      request.query["continuation-token"] =
        page["IsTruncated"]?.text == "true" ? page["NextContinuationToken"]?.text : nil
    } while request.query["continuation-token"] != nil
    return found
  }

  /// The credentials need not allow reading it. An upload is stored whole or not at all.
  func isWhole(_ archive: StoredArchive) -> Bool { archive.size > 0 }

  func remove(_ id: ArchiveID) async throws {
    try await connect().perform(StorageRequest(.delete, folder + id.fileName))
  }

  /// Credentials are looked up each time, since temporary ones expire between two snapshots.
  private func connect() async throws -> BucketAccess {
    let sources = AWSCredentialSources(variables: variables, stsEndpoint: settings.stsEndpoint, now: WallClock.now())
    let region = settings.region.isEmpty ? sources.region : settings.region
    let signer = try await sources.signer(region: region).value(on: OutboundClient.shared)
    guard let store = WebAddress(endpoint.isEmpty ? signer.endpoint(of: "s3") : endpoint) else {
      throw CommandFailure("invalid region \(region.goQuoted)")
    }
    // Certificates cover one more label, and an address has none.
    let isInPath = settings.usesPathStyle || settings.name.contains(".") || IPAddress(store.host) != nil
    let place = isInPath ? "\(store.authority)/\(settings.name)" : "\(settings.name).\(store.authority)"
    guard let address = WebAddress((store.isSecure ? "https://" : "http://") + place) else {
      throw CommandFailure("invalid bucket \(settings.name.goQuoted)")
    }
    return BucketAccess(signer: signer, address: address)
  }

  private struct BucketAccess {
    let signer: AWSRequestSigner
    let address: WebAddress

    @discardableResult
    func perform(_ request: StorageRequest) async throws -> OutboundResponse {
      try await signer.perform(request, in: address, now: WallClock.now()).value(on: OutboundClient.shared)
    }

    /// S3 may report an error after it has sent the status 200.
    func document(_ request: StorageRequest) async throws -> XMLElement {
      let document = try XMLElement(xml: try await perform(request).body)
      guard document.name == "Error" else { return document }
      throw CommandFailure("\(document["Code"]?.text ?? "Error"): \(document["Message"]?.text ?? "")")
    }
  }
}

extension AWSCredentialSources {
  /// The sources on this machine.
  init(variables: [String: String], stsEndpoint: String, now: Timestamp) {
    self.init(variables: variables, addresses: .standard(sts: stsEndpoint), now: now) { path in
      (try? FileReader.readText(path)).map { String(decoding: $0, as: UTF8.self) }
    }
  }
}

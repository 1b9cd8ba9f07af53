import SystemPackage
import Model
import ProconsulAgent
import ProconsulCloudJoin
import ProconsulOutbound
import ProconsulSnapshotArchive

/// A bucket at a cloud provider. An instance holds credentials, and is used for only one operation.
protocol Bucket {
  /// Uploads the file atomically: the bucket stores all of it or nothing.
  func upload(_ file: FileParts, to key: String) async throws
  /// One page of the objects whose keys begin with `prefix`, and the cursor of the next page.
  func list(prefix: String, after cursor: String?) async throws -> (objects: [BucketObject], next: String?)
  /// - Parameter range: the value of the header `Range`.
  func read(_ key: String, range: String) async throws -> [UInt8]
  func delete(_ key: String) async throws
}

struct BucketObject {
  let key: String
  /// The size of the object in bytes.
  let size: Int64
  /// Set only by providers that support a static snapshot name, where the key does not contain the time.
  var modifiedAt: Timestamp?
}

/// A file that is split into parts for an upload. Only one part is in memory at a time.
struct FileParts {
  /// The size of a part in bytes. S3 accepts up to 10,000 parts of at least 5 MiB, and Google requires multiples of
  /// 256 KiB.
  static let partSize = 8 << 20

  let file: FileDescriptor
  /// The size of the whole file in bytes.
  let size: Int64

  var offsets: [Int64] { Array(stride(from: 0, to: size, by: Self.partSize)) }

  func part(at offset: Int64) throws -> [UInt8] {
    precondition(offset >= 0 && offset <= size, "a part must start within the file")
    try Task.checkCancellation()
    var bytes = [UInt8](repeating: 0, count: min(Self.partSize, Int(size - offset)))
    let count = try bytes.withUnsafeMutableBytes { try file.read(fromAbsoluteOffset: offset, into: $0) }
    guard count == bytes.count else { throw CommandFailure("the archive has changed during its upload") }
    return bytes
  }
}

/// Stores archives in a bucket of any provider.
struct BucketStore: SnapshotStore {
  /// The URL of the bucket, such as `s3://backups`.
  private let url: String
  /// The key prefix of the archives. It is either empty or ends with a slash.
  private let folder: String
  /// The single key under which every archive is saved, in a bucket with versioning; "" if each archive has its own
  /// key.
  private let staticName: String
  /// Returns the bucket with fresh credentials. Temporary credentials can expire between two snapshots.
  private let connect: @Sendable () async throws -> any Bucket

  init(
    url: String, keyPrefix: String, staticName: String = "", connect: @escaping @Sendable () async throws -> any Bucket
  ) {
    self.url = url
    folder = keyPrefix.split(separator: "/").map { $0 + "/" }.joined()
    self.staticName = staticName
    self.connect = connect
  }

  var name: String { "\(url)/\(staticName.isEmpty ? folder : staticName)" }

  func place(of id: ArchiveID) -> String { "\(url)/\(key(of: id))" }

  private func key(of id: ArchiveID) -> String { staticName.isEmpty ? folder + id.fileName : staticName }

  func add(_ path: String, as id: ArchiveID) async throws {
    let file = try FileDescriptor.open(path, .readOnly, options: .closeOnExec)
    defer { try? file.close() }
    try await connect().upload(FileParts(file: file, size: try file.seek(offset: 0, from: .end)), to: key(of: id))
  }

  func archives() async throws -> [StoredArchive] {
    guard staticName.isEmpty else { return [] }
    return try await objects(prefix: folder + "consul-").compactMap { object in
      ArchiveID(fileName: object.key.dropFirst(folder.count)).map { StoredArchive(id: $0, size: object.size) }
    }
  }

  func restorable() async throws -> [StoredArchive] {
    if staticName.isEmpty { return try await archives() }
    return try await objects(prefix: staticName).filter { $0.key == staticName }.map {
      let seconds = min(max($0.modifiedAt?.unixSeconds ?? 0, 0), .max / 1_000_000_000)
      return StoredArchive(id: ArchiveID(nanoseconds: seconds * 1_000_000_000), size: $0.size)
    }
  }

  private func objects(prefix: String) async throws -> [BucketObject] {
    let bucket = try await connect()
    var found: [BucketObject] = []
    var cursor: String?
    while true {
      let (objects, next) = try await bucket.list(prefix: prefix, after: cursor)
      found += objects
      guard let next, !next.isEmpty else { return found }
      guard next != cursor else {
        throw CommandFailure("the store returned the same page cursor twice, so the listing cannot continue")
      }
      cursor = next
    }
  }

  func fetch(_ archive: StoredArchive, _ take: ([UInt8]) throws -> Void) async throws {
    let bucket = try await connect()
    for offset in stride(from: 0, to: archive.size, by: FileParts.partSize) {
      let count = min(Int64(FileParts.partSize), archive.size - offset)
      let part = try await bucket.read(key(of: archive.id), range: "bytes=\(offset)-\(offset + count - 1)")
      guard part.count == count else { throw CommandFailure("the archive has changed during its download") }
      try take(part)
    }
  }

  /// Checks only the size, because the credentials may not allow reads. Uploads are atomic, so no partial archive
  /// exists.
  func isWhole(_ archive: StoredArchive) -> Bool { archive.size > 0 }

  func position(of archive: StoredArchive) -> ArchivePosition? { nil }

  func remove(_ id: ArchiveID) async throws { try await connect().delete(folder + id.fileName) }
}

extension RetryRule {
  /// The retry rule for Azure and Google storage, and for their token services.
  static let storage = RetryRule(longestPause: .seconds(20), repeatsUnanswered: true) {
    $0.status >= 500 || [408, 429].contains($0.status)
  }.patient
}

extension OutboundRequest {
  /// Sends an idempotent request to Azure or Google, with retries.
  ///
  /// - Parameter status: an error status for which the response is returned instead of thrown.
  @discardableResult
  func sendToStorage(accepting status: Int? = nil) async throws -> OutboundResponse {
    var request = self
    request.timeout = .minutes(3)
    request.answerLimit = FileParts.partSize
    request.retry = .storage
    let response = try await OutboundClient.shared.send(request).get()
    guard response.isSuccess || response.status == status else {
      throw CommandFailure((ErrorResponse.reason(in: response.body) ?? response.statusText).printable())
    }
    return response
  }
}

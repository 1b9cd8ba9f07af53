import NIOSSL
import ProconsulFiles
import ProconsulSystem
import Synchronization

extension TrustStore {
  private static let lastRead = Mutex<(versions: [FileStatus?], store: TrustStore)?>(nil)

  /// The CAs of this machine. The call blocks, and returns the same store until a bundle or a directory has changed.
  package static func system() -> TrustStore {
    guard let places = SystemTrust.ofProcess else { return keychain }
    let versions = (places.files + places.directories).map { try? FileSystem.status(of: $0) }
    return lastRead.withLock { last in
      if let last, last.versions == versions { return last.store }
      let store = TrustStore(read(places))
      last = (versions, store)
      return store
    }
  }

  /// These places also hold keys, other formats and the odd damaged certificate, so whatever cannot be read is skipped.
  static func read(_ places: SystemTrust) -> [NIOSSLCertificate] {
    let bundle = places.files.first { FileSystem.kind(of: $0) == .regular }
    let others = places.directories.flatMap { directory in
      ((try? FileSystem.names(in: directory)) ?? []).map { "\(directory)/\($0)" }
    }
    // Most of the files are links to each other, and repeat the bundle.
    var files = Set<[UInt64]>()
    var blocks = Set<ArraySlice<UInt8>>()
    return ((bundle.map { [$0] } ?? []) + others).flatMap { path -> [NIOSSLCertificate] in
      guard let status = try? FileSystem.status(of: path), status.kind == .regular,
        files.insert([status.device, status.inode]).inserted, let text = try? Files.read(path, limit: PEMFiles.sizeMax)
      else { return [] }
      return PEMFiles.certificateBlocks(in: text).filter { blocks.insert($0).inserted }.compactMap {
        try? NIOSSLCertificate(bytes: Array($0), format: .pem)
      }
    }
  }
}

import Model
import NIOPosix
import ProconsulCertificates
import ProconsulStore
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ProconsulCA
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulTestSupport

/// A restore replaces the certificate authority by one with the same indexes.
@Suite(.exclusive) struct RestoredAuthorityTests {
  /// An authority whose commands are applied at once.
  private final class Authority: Sendable {
    let store = StateStore()
    let manager: CAManager
    let log = LogLines()

    /// - Parameter applied: called after each command, with its index.
    init(applied: @escaping @Sendable (UInt64, StateStore) -> Void = { _, _ in }) {
      manager = CAManager(
        AuthoritySettings(), datacenter: "dc1", store: store, loop: MultiThreadedEventLoopGroup.singleton.any(),
        logger: log.logger
      ) { [store] command, completion in
        let index = store.current.appliedIndex + 1
        let result = store.apply(index: index, command)
        applied(index, store)
        completion(.success(result))
      }
      manager.startLeading()
    }

    deinit { manager.stopLeading() }

    static func initialized() async throws -> Authority {
      let authority = Authority()
      try await eventually { authority.store.current.activeCARoot != nil }
      return authority
    }

    func state() throws -> RestoredState {
      var bytes: [UInt8] = []
      try store.current.write { bytes += Array($0) }
      let file = SpoolFile(bytes)
      return try RestoredState { try file.read(into: $0) }
    }

    func signs(under other: Authority) async throws -> Bool {
      let issued = try await withCheckedContinuation { continuation in
        manager.certifyServer { continuation.resume(returning: $0) }
      }.get()
      let root = try #require(other.store.current.activeCARoot)
      return try SignedCertificate(pem: issued.certPEM).isSigned(by: SignedCertificate(pem: root.rootCert))
    }
  }

  @Test func theRestoredAuthoritySigns() async throws {
    let saved = try await Authority.initialized()
    let fresh = try await Authority.initialized()
    #expect(try await fresh.signs(under: fresh))
    #expect(fresh.store.current.caRoots.index == saved.store.current.caRoots.index)
    fresh.store.replace(with: try saved.state())
    #expect(try await fresh.signs(under: saved))
  }

  @Test(arguments: [UInt64(2), 3]) func aRootInTheMakingDoesNotOverwriteTheRestoredKey(restoredAfter: UInt64)
    async throws
  {
    let saved = try await Authority.initialized()
    let state = try saved.state()
    let fresh = Authority { index, store in
      if index == restoredAfter { store.replace(with: state) }
    }
    try await eventually { fresh.log.lines.contains { $0.contains("the certificate authority") } }
    #expect(try await fresh.signs(under: saved))
  }
}

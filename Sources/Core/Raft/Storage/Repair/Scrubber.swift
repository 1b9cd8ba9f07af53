import ProconsulTelemetry

/// Reads a server's files again and again, a piece at a time, so that damage is found while other copies still exist. A value
/// that travels between the replica and its jobs.
struct Scrubber: Sendable {
  /// The files that must exist when a pass begins.
  struct Expectation: Sendable {
    var term = false
    var commit = false
    var clusterID = false
    var snapshot: String?
  }

  enum Finding: Sendable {
    /// The log keeps track of its own damage.
    case file(StorageDamage)
    case snapshot(name: String, StorageError)
  }

  private var logCursor: LogCursor? = LogCursor()
  private var snapshots: [String]?
  private var reader: (any SnapshotReader)?
  private let expected: Expectation

  init(expecting expected: Expectation) { self.expected = expected }

  var isDone: Bool { logCursor == nil && snapshots == [] }

  /// Verifies about `bytesMax` bytes. An error that is no sign of damage skips the file until the next pass.
  mutating func advance(_ storage: RaftStorage, bytesMax: Int) -> [Finding] {
    var findings: [Finding] = []
    if snapshots == nil {
      findings = smallFiles(storage)
      let listed = (try? storage.snapshots.names()) ?? []
      snapshots = listed + [expected.snapshot].compactMap { $0 }.filter { !listed.contains($0) }
    }
    var budget = bytesMax
    while budget > 0, let cursor = logCursor { logCursor = storage.log.verify(from: cursor, budget: &budget) }
    while budget > 0, let name = snapshots?.first {
      do throws(StorageError) {
        if try verify(name, in: storage.snapshots, budget: &budget) { continue }
      } catch {
        if error.isDamage { findings.append(.snapshot(name: name, error)) }
      }
      reader = nil
      snapshots?.removeFirst()
    }
    RaftMetrics.verifiedBytes.increment(by: bytesMax - budget)
    return findings
  }

  /// Finds what has been deleted, without reading much.
  func glance(at storage: RaftStorage) -> [Finding] {
    storage.log.verifyPresence()
    var findings = smallFiles(storage)
    if let name = expected.snapshot {
      do { _ = try storage.snapshots.openUncached(name) } catch {
        if error.isDamage { findings.append(.snapshot(name: name, error)) }
      }
    }
    return findings
  }

  /// - Returns: whether there is more to read.
  private mutating func verify(_ name: String, in storage: any SnapshotStorage, budget: inout Int) throws(StorageError)
    -> Bool
  {
    let current = if let reader { reader } else { try storage.openUncached(name) }
    reader = current
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: min(budget, 128 << 10), alignment: 16)
    defer { buffer.deallocate() }
    do {
      let count = try current.read(into: buffer)
      budget -= count
      return count > 0
    } catch {
      throw StorageError(reading: error)
    }
  }

  private func smallFiles(_ storage: RaftStorage) -> [Finding] {
    func check(_ file: StorageDamage.File, _ isExpected: Bool, _ exists: () throws(StorageError) -> Bool) -> Finding? {
      do {
        guard try !exists(), isExpected else { return nil }
        return .file(StorageDamage(file: file, error: .missing(path: "raft/\(file.rawValue)")))
      } catch {
        return error.isDamage ? .file(StorageDamage(file: file, error: error)) : nil
      }
    }
    return [
      check(.term, expected.term) { () throws(StorageError) in try storage.term.load() != nil },
      check(.commit, expected.commit) { () throws(StorageError) in try storage.commit?.load() != nil },
      check(.clusterID, expected.clusterID) { () throws(StorageError) in try storage.cluster?.load() != nil },
    ].compactMap { $0 }
  }
}

import Model
import ProconsulSubjectTestSupport
import Synchronization

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulSimulation
@testable import ProconsulStore

/// An operator's restore from the clients' view: one write of all keys.
final class Restoration: @unchecked Sendable {
  // Sendable: a simulation has one thread.

  let archive: Archive
  let invoked: UInt64
  /// When the operator received the response.
  var returned = UInt64.max
  /// Its log position, if it has one.
  var place: SnapshotPlace?

  init(_ archive: Archive, invoked: UInt64) {
    self.archive = archive
    self.invoked = invoked
  }

  func write(of key: String) -> RegisterOperation {
    RegisterOperation(client: -2, kind: .write, invoked: invoked, returned: returned, value: archive.number(key))
  }

  var era: LockBook.Era {
    LockBook.Era(
      start: place?.index ?? 0, known: returned, counter: archive.number(LockBook.counter),
      sessions: Set(archive.state.sessions().value.map(\.value.id)))
  }
}

// Saving and restoring archives.
extension DatacenterSimulation {
  /// Saves the state of any server.
  func saveArchive() {
    guard let server = cluster.running.randomElement(using: &random) else { return }
    server.handle(
      .snapshot { [self, id = server.id] result in
        // A failed disk returns nothing.
        guard case .success(let reader) = result, let stream = try? reader.bytes else { return }
        let (index, term) = (reader.metadata.index, reader.metadata.term)
        guard let archive = try? Archive(lastIndex: index, stream: stream),
          archive.state.bytes == oversight.state(at: index, term: term)
        else { return report("the archive of \(id) at \(index) differs from the committed state") }
        // The indexes of a lost restore are reused, as those of a younger datacenter could be.
        if oversight.isCommitted(archive.state) { archives.append(archive) }
      }, now: cluster.now)
    cluster.route(server)
  }

  /// Restores an earlier state, or that of another datacenter.
  func restoreArchive() {
    guard let server = cluster.leaders.randomElement(using: &random), let core = server.replica?.core else { return }
    let isForeign = archives.isEmpty || Int.random(in: 0..<4, using: &random) == 0
    guard let archive = isForeign ? foreignArchive(above: core.log.lastIndex) : archives.randomElement(using: &random)
    else { return }
    let restoration = Restoration(archive, invoked: clock.now)
    restorations.append(restoration)
    // As on a real server: the state is built while consensus stores the content.
    let file = SpoolFile(archive.stream)
    let streaming = StreamingRestore(file)
    streaming.grew(by: archive.stream.count)
    streaming.end()
    let wanted = OperatorRestore(
      content: file, size: Int64(archive.stream.count),
      lastIndex: plan.lie == .agelessArchives ? 0 : archive.lastIndex,
      ending: { [oversight, term = core.term] index in
        let place = SnapshotPlace(index: index, term: term)
        let ending = RestoredState.ending(restoredAt: index)
        restoration.place = place
        oversight.checker.restoring([archive.stream + ending], at: place)
        return ending
      }, prepared: streaming
    ) { [self, leaderTasks = server.machine.leaderTasks] result in
      guard case .success = result else { return }
      leaderTasks.stateReplaced()
      oversight.tells(archive.lastIndex)
      answers.append { [self] in restoration.returned = clock.now }
    }
    server.handle(.restore(wanted), now: cluster.now)
    cluster.route(server)
  }

  private func foreignArchive(above index: LogIndex) -> Archive {
    let distance: LogIndex = [0, 1000, 1_000_000].randomElement(using: &random) ?? 0
    let values = registers.registers.prefix(2).map { (key: $0.key, value: registers.nextValue()) }
    return Archive(
      foreignAbove: index + distance, values: values, counter: Int.random(in: 0...100, using: &random))
  }

  /// The successful restores, in order.
  var effectiveRestorations: [Restoration] {
    let places = oversight.checker.state.withLock { $0.bases }
    // The position of a failed restore may have been reused.
    return places.compactMap { place in restorations.last { $0.place == place } }
  }
}

extension SnapshotReader {
  /// All of the content.
  fileprivate var bytes: [UInt8] {
    get throws {
      var bytes: [UInt8] = []
      var buffer = [UInt8](repeating: 0, count: 4096)
      while case let count = try buffer.withUnsafeMutableBytes({ try read(into: $0) }), count > 0 {
        bytes += buffer[..<count]
      }
      return bytes
    }
  }
}

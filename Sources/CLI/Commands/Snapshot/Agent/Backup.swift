import Basics
import ConsulClient
import Glibc
import Logging
import Model
import ProconsulSnapshotArchive

/// Names an archive by the time at which it was taken.
struct ArchiveID: Sendable, Comparable {
  /// Since 1970.
  var nanoseconds: Int64

  var fileName: String { "consul-\(nanoseconds).snap" }
  var time: Timestamp { Timestamp(unixNanoseconds: nanoseconds) }

  static func < (a: Self, b: Self) -> Bool { a.nanoseconds < b.nanoseconds }

  /// The archives to delete so that `retain` are left. The new one is always among those, whatever the clock has done.
  static func surplus(of stored: [ArchiveID], retain: Int, new: ArchiveID) -> [ArchiveID] {
    retain == 0 ? [] : stored.filter { $0 != new }.sorted().dropLast(retain - 1)
  }
}

extension ArchiveID {
  /// Nil for any other file, which is never touched.
  init?(fileName: some StringProtocol) {
    guard let number = Int64(fileName.dropFirst("consul-".count).dropLast(".snap".count)) else { return nil }
    self.init(nanoseconds: number)
    guard self.fileName == fileName else { return nil }
  }
}

/// Where archives are kept.
protocol SnapshotStore: Sendable, CustomStringConvertible {
  /// Stores a verified archive, all of it or nothing.
  func add(_ path: String, as id: ArchiveID) async throws
  func archives() async throws -> [ArchiveID]
  func remove(_ id: ArchiveID) async throws
}

/// Takes one snapshot to all stores.
struct Backup: Sendable {
  struct Saved: Sendable {
    var id: ArchiveID
    var index: UInt64
    /// Of the state, in bytes.
    var size: Int64
  }

  private static let unverified = ".unverified"

  let client: ConsulClient
  let stores: [any SnapshotStore]
  let scratchFolder: String
  let schedule: SnapshotAgentSettings.Schedule
  let logger: Logger

  /// A store that fails does not keep the archive from the others. Old archives are only deleted where the new one is.
  @discardableResult
  func save() async throws -> Saved {
    let id = ArchiveID(nanoseconds: WallClock.nanoseconds)
    removeLeftovers(before: id)
    var options = QueryOptions()
    options.allowStale = schedule.isStale
    let file = SnapshotFile("\(scratchFolder)/\(id.fileName)\(Self.unverified)")
    let metadata = try await file.download(client, options)
    defer { unlink(file.path) }
    var failures: [String] = []
    for store in await dueStores(at: id.time) {
      do {
        try await store.add(file.path, as: id)
        logger.info(
          "Saved snapshot", metadata: ["id": "\(id.nanoseconds)", "index": "\(metadata.index)", "to": "\(store)"])
        await prune(store, keeping: id)
      } catch {
        failures.append("Error storing the snapshot in \(store): \(describe(error))")
      }
    }
    guard failures.isEmpty else { throw CommandFailure(failures.joined(separator: "; ")) }
    return Saved(id: id, index: metadata.index, size: metadata.size)
  }

  /// The newest archive of the store that is furthest behind; nil if one has none, or cannot say.
  func newest() async -> ArchiveID? {
    var newest: [ArchiveID] = []
    for store in stores {
      guard let id = try? await store.archives().max() else { return nil }
      newest.append(id)
    }
    return newest.min()
  }

  /// Retries for one store must not fill the others with archives that push out their older ones.
  private func dueStores(at now: Timestamp) async -> [any SnapshotStore] {
    var due: [any SnapshotStore] = []
    for store in stores {
      let age = try? await store.archives().max().map { now.since($0.time).duration }
      if age.map({ $0 < .zero || $0 >= schedule.interval.duration * 0.9 }) ?? true { due.append(store) }
    }
    return due.isEmpty ? stores : due
  }

  private func prune(_ store: any SnapshotStore, keeping id: ArchiveID) async {
    guard schedule.retain > 0 else { return }
    do {
      for old in ArchiveID.surplus(of: try await store.archives(), retain: schedule.retain, new: id) {
        try await store.remove(old)
      }
    } catch {
      logger.warning("failed to delete old snapshots", metadata: ["in": "\(store)", "error": "\(describe(error))"])
    }
  }

  /// The downloads of instances that were killed.
  private func removeLeftovers(before now: ArchiveID) {
    for name in (try? FileReader.list(scratchFolder)) ?? [] where name.hasSuffix(Self.unverified) {
      guard let id = ArchiveID(fileName: name.dropLast(Self.unverified.count)), now.time.since(id.time) > .hours(6)
      else { continue }
      unlink("\(scratchFolder)/\(name)")
    }
  }
}

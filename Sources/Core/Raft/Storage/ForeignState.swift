/// Consul's Raft state in a data directory. It is not read: its folder is renamed with everything in it, and the other servers
/// replicate the state to this one.
///
///     raft/{raft.db,wal/,snapshots/,peers.info}  ──▶  raft.consul/{raft.db,…}
///
/// Files of this implementation in the same folder are older and move along.
///
/// Afterwards this server has an incomplete log (`StorageLoss`): entries that it acknowledged are missing, and it
/// may have voted. So it neither votes, nor becomes a candidate, nor bootstraps a cluster until it has caught up.
package struct ForeignState: Sendable {
  /// The path that identifies the state as Consul's.
  package let path: String
  private let dataDirectory: String
  private let disk: any Disk

  private static let names = ["raft.db", "wal"]

  /// The path that identifies the state in `directory` as Consul's; nil if it is not.
  static func path(in directory: String, _ disk: any Disk) throws(StorageError) -> String? {
    for name in names {
      let path = directory + "/" + name
      if try onDisk({ () throws(DiskError) in try disk.exists(path) }) { return path }
    }
    return nil
  }

  /// Call it before opening the storage: it completes a `putAside` that a crash interrupted.
  ///
  /// - Returns: nil if there is no such state.
  package static func find(
    dataDirectory: String, disk: any Disk = FileSystemDisk()
  ) throws(StorageError) -> ForeignState? {
    let places = Places(dataDirectory)
    try onDisk { () throws(DiskError) in
      guard try disk.exists(places.prepared), try !disk.exists(places.current) else { return }
      try disk.rename(places.prepared, to: places.current)
      try disk.synchronizeDirectory(dataDirectory)
    }
    return try path(in: places.current, disk).map {
      ForeignState(path: $0, dataDirectory: dataDirectory, disk: disk)
    }
  }

  /// Renames the folder and puts a new one in its place. After a crash at any point, one of the two or a prepared replacement
  /// exists: the server never mistakes itself for a new one.
  ///
  /// - Returns: the new path of the state.
  /// - Throws: `inUse` while another process has it open.
  package func putAside() throws(StorageError) -> String {
    let places = Places(dataDirectory)
    let locks = try lock(places.current)
    defer { for lock in locks { lock.release() } }
    let target = try Self.asideNames(dataDirectory, disk).free
    try onDisk { () throws(DiskError) in try disk.createDirectory(places.prepared) }
    try FileTermStorage(disk: disk, directory: places.prepared).store(HardState(loss: .everything))
    try onDisk { () throws(DiskError) in
      try disk.synchronizeDirectory(dataDirectory)
      try disk.rename(places.current, to: target)
      try disk.synchronizeDirectory(dataDirectory)
      try disk.rename(places.prepared, to: places.current)
      try disk.synchronizeDirectory(dataDirectory)
    }
    return target
  }

  /// Both implementations lock their open files with `flock`.
  private func lock(_ directory: String) throws(StorageError) -> [any DiskLock] {
    var locks: [any DiskLock] = []
    for folder in [directory, directory + "/wal"] {
      let names = try onDisk { () throws(DiskError) in try disk.exists(folder) ? disk.list(folder) : [] }
      for name in names where name == "LOCK" || name.hasSuffix(".db") {
        guard let lock = try onDisk({ () throws(DiskError) in try disk.lock(folder + "/" + name) }) else {
          for lock in locks { lock.release() }
          throw .inUse(path: directory)
        }
        locks.append(lock)
      }
    }
    return locks
  }

  /// The path of the state that was put aside last; nil if there is none.
  package static func lastPutAside(
    dataDirectory: String, disk: any Disk = FileSystemDisk()
  ) throws(StorageError) -> String? {
    try asideNames(dataDirectory, disk).last
  }

  /// Of `raft.consul`, `raft.consul.2` and so on: the last existing name and the first free one.
  private static func asideNames(
    _ dataDirectory: String, _ disk: any Disk
  ) throws(StorageError) -> (last: String?, free: String) {
    let name = Places(dataDirectory).aside
    var last: String?
    var free = name
    var number = 1
    while try onDisk({ () throws(DiskError) in try disk.exists(free) }) {
      number += 1
      last = free
      free = "\(name).\(number)"
    }
    return (last, free)
  }

  private struct Places {
    var current, prepared, aside: String

    init(_ dataDirectory: String) {
      current = dataDirectory + "/raft"
      prepared = dataDirectory + "/raft.new"
      aside = dataDirectory + "/raft.consul"
    }
  }
}

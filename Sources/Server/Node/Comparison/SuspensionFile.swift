package import ProconsulRaft

/// A file that lists the tables in which this server differs from the others, one per line. It keeps the server
/// suspended across restarts, since the server's snapshots may contain the wrong state, too.
package struct SuspensionFile: Sendable {
  private let disk: any Disk
  private let folder: String

  var path: String { folder + "/differing-tables" }

  package init(dataDirectory: String, disk: any Disk = FileSystemDisk()) {
    self.disk = disk
    folder = dataDirectory + "/raft"
  }

  func load() throws(DiskError) -> [String] {
    guard try disk.exists(path) else { return [] }
    let bytes = try disk.open(path, .read).read(4096, at: 0)
    return String(decoding: bytes, as: UTF8.self).split(separator: "\n").map(String.init)
  }

  /// Writes the list, or removes the file if `tables` is empty.
  func store(_ tables: [String]) throws(DiskError) {
    if tables.isEmpty {
      try disk.remove(path)
    } else {
      let file = try disk.open(path, .create)
      defer { file.close() }
      try file.write(Array(tables.map { $0 + "\n" }.joined().utf8), at: 0)
      try file.synchronize()
    }
    try disk.synchronizeDirectory(folder)
  }
}

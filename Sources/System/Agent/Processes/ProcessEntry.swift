#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// The information that the system reports about another process.
package struct ProcessEntry: Sendable {
  package let id: Int32
  /// The id of the parent process; 0 if it is not known.
  package let parent: Int32
  package let group: Int32
  /// A value that increases with the start time, which distinguishes the process from a later one with the same id; 0
  /// if it is not known.
  package let start: UInt64
  package let hasEnded: Bool

  /// The ids of all processes; nil with plain POSIX or without /proc, where they cannot be listed.
  package static var allIDs: [Int32]? {
    #if canImport(Darwin)
      // Leave room for processes that start before the second call.
      var ids = [Int32](repeating: 0, count: Int(max(proc_listallpids(nil, 0), 0)) + 256)
      let count = ids.withUnsafeMutableBytes { proc_listallpids($0.baseAddress, Int32($0.count)) }
      return Array(ids.prefix(Int(max(count, 0))))
    #else
      guard ProcFile.isAvailable else { return nil }
      return ((try? FileSystem.names(in: "/proc")) ?? []).compactMap { Int32($0) }
    #endif
  }

  /// Nil if there is no such process.
  package init?(_ id: Int32) {
    self.id = id
    #if canImport(Darwin)
      var info = proc_bsdinfo()
      let size = Int32(MemoryLayout<proc_bsdinfo>.size)
      guard proc_pidinfo(id, PROC_PIDTBSDINFO, 0, &info, size) == size else { return nil }
      parent = Int32(info.pbi_ppid)
      group = Int32(info.pbi_pgid)
      start = info.pbi_start_tvsec * 1_000_000 + info.pbi_start_tvusec
      hasEnded = info.pbi_status == UInt32(SZOMB)
    #else
      guard ProcFile.isAvailable else {
        group = getpgid(id)
        if group < 0 { return nil }
        parent = 0
        start = 0
        hasEnded = false
        return
      }
      // See proc_pid_stat(5) for the fields.
      let fields = ProcFile.statusFields(ofProcess: String(id))
      guard fields.count > 19, let parent = Int32(fields[1]), let group = Int32(fields[2]),
        let start = UInt64(fields[19])
      else { return nil }
      self.parent = parent
      self.group = group
      self.start = start
      // Also check the thread count, because the main thread of a running process can be a zombie.
      hasEnded = ["Z", "X"].contains(fields[0]) && fields[17] == "1"
    #endif
  }

  package var isInOwnSession: Bool { getsid(id) == getsid(0) }

  /// Whether the process was started with this environment variable. Only Linux reports this.
  package func hasVariable(_ name: String) -> Bool {
    guard ProcFile.isAvailable else { return false }
    return ProcFile.bytes("/proc/\(id)/environ").split(separator: 0).contains { $0.starts(with: "\(name)=".utf8) }
  }
}

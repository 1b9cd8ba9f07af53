/// The limits that the control groups of a process set, in version 1 or 2 (cgroups(7)). The limit of a parent counts, too.
package struct ControlGroup {
  private let membership: String
  private let read: (_ path: String) -> String

  static var ofProcess: ControlGroup {
    ControlGroup(membership: ProcFile.text("/proc/self/cgroup")) { ProcFile.text("/sys/fs/cgroup" + $0) }
  }

  /// - Parameters:
  ///   - membership: lines of the form `id:controllers:path`.
  ///   - read: returns the text of a file below the mount point of the hierarchies, or "" if there is no such file.
  package init(membership: String, read: @escaping (_ path: String) -> String) {
    self.membership = membership
    self.read = read
  }

  /// In bytes.
  package var memoryLimit: Int? {
    let files =
      folders(of: "").map { $0 + "/memory.max" } + folders(of: "memory").map { "/memory\($0)/memory.limit_in_bytes" }
    return (files.compactMap { numbers(in: $0).first } + inheritedMemoryLimit).min()
  }

  /// Version 1 also tells a container the limit of the parents that it cannot see.
  private var inheritedMemoryLimit: [Int] {
    let lines = read("/memory/memory.stat").split(separator: "\n").map { $0.split(separator: " ") }
    return lines.filter { $0.count == 2 && $0[0] == "hierarchical_memory_limit" }.compactMap { Int($0[1]) }
  }

  /// How many processors the quota of processor time can keep busy, rounded up.
  package var processorLimit: Int? {
    let quotasAndPeriods =
      folders(of: "").map { numbers(in: $0 + "/cpu.max") }
      + folders(of: "cpu").map {
        numbers(in: "/cpu\($0)/cpu.cfs_quota_us") + numbers(in: "/cpu\($0)/cpu.cfs_period_us")
      }
    return quotasAndPeriods.filter { $0.count == 2 }.map { ($0[0] - 1) / $0[1] + 1 }.min()
  }

  /// The process's group and its ancestors. A container may have its own group mounted as the root, and then only the
  /// root exists.
  ///
  /// - Parameter controller: "" for version 2.
  private func folders(of controller: Substring) -> [String] {
    let lines = membership.split(separator: "\n").map {
      $0.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
    }
    let own = lines.first {
      $0.count == 3 && $0[1].split(separator: ",", omittingEmptySubsequences: false).contains(controller)
    }
    let names = own?[2].split(separator: "/") ?? []
    return (0...names.count).map { names.prefix($0).map { "/" + $0 }.joined() }
  }

  /// Leaves out `max` and -1, which stand for no limit.
  private func numbers(in path: String) -> [Int] {
    read(path).split(whereSeparator: \.isWhitespace).compactMap { Int($0) }.filter { $0 > 0 }
  }
}

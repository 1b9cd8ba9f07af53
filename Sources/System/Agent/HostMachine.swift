import ProconsulCLibrary

#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// The machine that this process runs on. Values that the system does not report are empty or 0.
package enum HostMachine {
  package static var name: String? {
    var buffer = [CChar](repeating: 0, count: 256)
    guard gethostname(&buffer, buffer.count - 1) == 0 else { return nil }
    return buffer.withUnsafeBytes { String(nullTerminated: $0) }
  }

  package static var kernel: (release: String, architecture: String) {
    var system = utsname()
    _ = uname(&system)
    return (
      withUnsafeBytes(of: system.release) { String(nullTerminated: $0) },
      withUnsafeBytes(of: system.machine) { String(nullTerminated: $0) }
    )
  }

  /// The variables of os-release(5), such as `ID`.
  package static var distribution: [String: String] {
    var facts: [String: String] = [:]
    for line in ProcFile.text("/etc/os-release").split(separator: "\n") {
      let parts = line.split(separator: "=", maxSplits: 1)
      if parts.count == 2 { facts[String(parts[0])] = String(parts[1].drop { $0 == "\"" }.prefix { $0 != "\"" }) }
    }
    return facts
  }

  /// The files that may hold a machine id, in order of preference.
  package static var identifierFiles: [String] {
    SystemInterface.isLinux ? ["/sys/class/dmi/id/product_uuid", "/etc/machine-id"] : []
  }

  /// The id from machine-id(5).
  package static var installationID: String { String(ProcFile.text("/etc/machine-id").prefix { !$0.isWhitespace }) }

  /// On Linux, only the users of passwd(5) are found. The C library would load the machine's modules for other sources,
  /// which do not fit a static binary.
  package static func userID(named name: String) -> UInt32? {
    #if canImport(Darwin)
      var entry = passwd()
      var found: UnsafeMutablePointer<passwd>?
      var buffer = [CChar](repeating: 0, count: 16 << 10)
      guard getpwnam_r(name, &entry, &buffer, buffer.count, &found) == 0, found != nil else { return nil }
      return entry.pw_uid
    #else
      return userID(named: name, in: ProcFile.bytes("/etc/passwd"))
    #endif
  }

  /// - Parameter entries: lines of the form `name:password:id:…`.
  package static func userID(named name: String, in entries: [UInt8]) -> UInt32? {
    for line in entries.split(separator: UInt8(ascii: "\n")) {
      let fields = line.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
      if fields.count > 2, fields[0].elementsEqual(name.utf8) {
        return UInt32(String(decoding: fields[2], as: UTF8.self))
      }
    }
    return nil
  }

  // MARK: Booting

  /// An id that changes with each boot.
  package static var bootID: String {
    #if canImport(Darwin)
      return bootSeconds == 0 ? "" : String(bootSeconds)
    #else
      return String(ProcFile.text("/proc/sys/kernel/random/boot_id").prefix(36))
    #endif
  }

  /// When the machine started, in seconds since 1970.
  package static var bootSeconds: Int64 {
    #if canImport(Darwin)
      return Int64(setting("kern.boottime", timeval()).tv_sec)
    #else
      let line = ProcFile.text("/proc/stat").split(separator: "\n").first { $0.hasPrefix("btime ") }
      // The monotonic clock usually begins at the boot.
      return line.flatMap { Int64($0.dropFirst(6)) }
        ?? Int64(Platform.realTime().seconds - Platform.monotonicTime().seconds)
    #endif
  }

  package static var uptimeSeconds: Int64 { max(Int64(Platform.realTime().seconds) - bootSeconds, 0) }

  // MARK: Memory

  /// Sizes in bytes, by their names in proc_meminfo(5). Other systems have `MemTotal`, `MemAvailable` and `MemFree`.
  package static var memory: [String: Double] {
    if ProcFile.isAvailable { return ProcFile.sizes("/proc/meminfo") }
    let page = Double(sysconf(Int32(_SC_PAGESIZE)))
    #if canImport(Darwin)
      let free = Double(setting("vm.page_free_count", UInt32(0)))
      // File-backed pages count as available, because they can be dropped.
      let available = free + Double(setting("vm.page_pageable_external_count", UInt32(0)))
    #else
      let free = Double(sysconf(Int32(_SC_AVPHYS_PAGES)))
      let available = free
    #endif
    return [
      "MemTotal": Double(sysconf(Int32(_SC_PHYS_PAGES))) * page, "MemAvailable": available * page,
      "MemFree": free * page,
    ]
  }

  /// The machine's memory in bytes, or the limit of this process's control groups if that is lower.
  package static var memoryLimit: Int? {
    [ControlGroup.ofProcess.memoryLimit, memory["MemTotal"].flatMap { Int(exactly: $0) }].compactMap(\.self).min()
  }

  // MARK: Processors

  package static var processorCount: Int { sysconf(Int32(_SC_NPROCESSORS_ONLN)) }

  /// How many processors this process could keep busy when it started, given its affinity and its control groups. Pools
  /// of threads are sized by it.
  package static let usableProcessors: Int = {
    let counts = [processorCount, Int(proconsul_allowed_processors()), ControlGroup.ofProcess.processorLimit ?? 0]
    return counts.filter { $0 > 0 }.min() ?? 1
  }()

  /// The facts of each processor, by their names in proc_cpuinfo(5). Other systems have only `processor`, its number.
  package static var processors: [[String: String]] {
    guard ProcFile.isAvailable else { return (0..<max(processorCount, 1)).map { ["processor": String($0)] } }
    return ProcFile.text("/proc/cpuinfo").split(separator: "\n\n").map { block in
      var facts: [String: String] = [:]
      for line in block.split(separator: "\n") {
        let parts = line.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(trimmed)
        facts[parts[0]] = parts.count > 1 ? parts[1] : ""
      }
      return facts
    }
  }

  /// The time that a processor has spent in each mode since boot, in clock ticks.
  package struct ProcessorTimes: Sendable {
    package let name: String
    package let user: Double
    package let system: Double
    package let idle: Double
    package let waitingForIO: Double
    package let total: Double
  }

  package static var processorTimes: [ProcessorTimes] {
    ProcFile.text("/proc/stat").split(separator: "\n").compactMap { line in
      let words = line.split(separator: " ")
      let ticks = words.dropFirst().prefix(8).compactMap { Double($0) }
      // The line `cpu` has the sums.
      guard let name = words.first, name.hasPrefix("cpu"), name != "cpu", ticks.count > 4 else { return nil }
      return ProcessorTimes(
        name: String(name), user: ticks[0], system: ticks[2], idle: ticks[3], waitingForIO: ticks[4],
        total: ticks.reduce(0, +))
    }
  }

  private static func trimmed(_ text: Substring) -> String {
    var text = text.drop(while: \.isWhitespace)
    while text.last?.isWhitespace == true { text.removeLast() }
    return String(text)
  }

  #if canImport(Darwin)
    /// Reads a value with sysctlbyname(3). Returns `fallback` if the name is unknown.
    private static func setting<Value: BitwiseCopyable>(_ name: String, _ fallback: Value) -> Value {
      var value = fallback
      var size = MemoryLayout<Value>.size
      return sysctlbyname(name, &value, &size, nil, 0) == 0 ? value : fallback
    }
  #endif
}

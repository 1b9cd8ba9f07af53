#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// Resource statistics of this process. A value that the system does not report is 0.
package struct ProcessStatus: Sendable {
  package var cpuSeconds = 0.0
  package var residentBytes = 0.0
  package var virtualBytes = 0.0
  /// Since 1970.
  package var startSeconds = 0.0
  package var threads = 0
  package var openDescriptors = 0
  package var descriptorLimit = 0.0

  package static func read() -> ProcessStatus {
    var status = ProcessStatus()
    #if canImport(Darwin)
      status.readUsage()
      status.readTask()
    #else
      if ProcFile.isAvailable { status.readProcFile() } else { status.readUsage() }
    #endif
    // The list includes the descriptor that is opened to read it.
    let descriptors = try? FileSystem.names(in: ProcFile.isAvailable ? "/proc/self/fd" : "/dev/fd")
    status.openDescriptors = descriptors.map { $0.count - 1 } ?? 0
    status.descriptorLimit = Double(ResourceLimit.descriptors.current?.soft ?? 0)
    return status
  }

  /// The resident and reserved bytes of the process's data. Only Linux distinguishes data from code and mapped files.
  package static var dataBytes: (resident: Double, reserved: Double) {
    guard ProcFile.isAvailable else {
      let status = read()
      return (status.residentBytes, status.virtualBytes)
    }
    let sizes = ProcFile.sizes("/proc/self/status")
    return (sizes["RssAnon"] ?? 0, sizes["VmData"] ?? 0)
  }

  private mutating func readUsage() {
    var usage = rusage()
    #if canImport(Darwin)
      guard getrusage(RUSAGE_SELF, &usage) == 0 else { return }
    #else
      guard getrusage(RUSAGE_SELF.rawValue, &usage) == 0 else { return }
      // This is the peak in KiB, because POSIX does not report the current value.
      residentBytes = Double(usage.ru_maxrss) * 1024
    #endif
    for time in [usage.ru_utime, usage.ru_stime] { cpuSeconds += Double(time.tv_sec) + Double(time.tv_usec) / 1e6 }
  }

  #if canImport(Darwin)
    private mutating func readTask() {
      var info = proc_taskallinfo()
      let size = Int32(MemoryLayout<proc_taskallinfo>.size)
      guard proc_pidinfo(getpid(), PROC_PIDTASKALLINFO, 0, &info, size) == size else { return }
      residentBytes = Double(info.ptinfo.pti_resident_size)
      virtualBytes = Double(info.ptinfo.pti_virtual_size)
      threads = Int(info.ptinfo.pti_threadnum)
      startSeconds = Double(info.pbsd.pbi_start_tvsec)
    }
  #else
    /// Reads the statistics from proc_pid_stat(5).
    private mutating func readProcFile() {
      let fields = ProcFile.statusFields(ofProcess: "self").map { Double($0) ?? 0 }
      guard fields.count > 21 else { return }
      let ticksPerSecond = Double(max(sysconf(Int32(_SC_CLK_TCK)), 1))
      cpuSeconds = (fields[11] + fields[12]) / ticksPerSecond
      threads = Int(fields[17])
      startSeconds = Double(HostMachine.bootSeconds) + fields[19] / ticksPerSecond
      virtualBytes = fields[20]
      residentBytes = fields[21] * Double(sysconf(Int32(_SC_PAGESIZE)))
    }
  #endif
}

import ProconsulFiles
import ProconsulSystem

/// Process metrics under the names of Prometheus' own client libraries.
enum ProcessMetrics {
  static func write(_ out: inout PrometheusText) {
    let status = ProcessStatus.read()
    func gauge(_ name: String, _ help: String, _ value: Double) {
      out.begin(name, .gauge, help: help)
      out.value(name, [], value)
    }
    out.begin("process_cpu_seconds_total", .counter, help: "User and system time that the process used, in seconds.")
    out.value("process_cpu_seconds_total", [], status.cpuSeconds)
    gauge("process_max_fds", "File descriptors that the process may open.", status.descriptorLimit)
    gauge("process_open_fds", "File descriptors that are open.", Double(status.openDescriptors))
    gauge("process_resident_memory_bytes", "Memory in use that is in main memory, in bytes.", status.residentBytes)
    gauge("process_start_time_seconds", "When the process started, in seconds since 1970.", status.startSeconds)
    gauge("process_virtual_memory_bytes", "Address space in use, in bytes.", status.virtualBytes)
    if let limit = ResourceLimit.addressSpace.current {
      gauge("process_virtual_memory_max_bytes", "Address space that the process may use, in bytes.", Double(limit.soft))
    }
  }
}

import ProconsulSystem

/// Gauges for the memory and threads of this process (`runtime.…`): resident data, reserved data, and the number of threads.
package enum RuntimeMetrics {
  package static func collect(into registry: MetricsRegistry) {
    let data = ProcessStatus.dataBytes
    registry.gauge("runtime.alloc_bytes").set(data.resident)
    registry.gauge("runtime.sys_bytes").set(data.reserved)
    registry.gauge("runtime.num_goroutines").set(Double(ProcessStatus.read().threads))
  }
}

/// Gauges for the machine (`host.…`), for `enable_host_metrics`.
package final class HostMetrics: Sendable {
  private let dataDirectory: String

  /// - Parameter dataDirectory: Disk usage is reported for its file system.
  package init(dataDirectory: String) { self.dataDirectory = dataDirectory.isEmpty ? "/" : dataDirectory }

  package func collect(into registry: MetricsRegistry) {
    memory(registry)
    disk(registry)
    processors(registry)
    registry.gauge("host.uptime").set(Double(HostMachine.uptimeSeconds))
  }

  private func memory(_ registry: MetricsRegistry) {
    let sizes = HostMachine.memory
    let total = sizes["MemTotal"] ?? 0
    let available = sizes["MemAvailable"] ?? 0
    registry.gauge("host.memory.total").set(total)
    registry.gauge("host.memory.available").set(available)
    registry.gauge("host.memory.free").set(sizes["MemFree"] ?? 0)
    registry.gauge("host.memory.used").set(total - available)
    registry.gauge("host.memory.used_percent").set(total > 0 ? (total - available) / total * 100 : 0)
  }

  private func disk(_ registry: MetricsRegistry) {
    guard let disk = FileSystem.usage(at: dataDirectory) else { return }
    let labels = [MetricLabel("path", dataDirectory)]
    registry.gauge("host.disk.size", labels).set(Double(disk.size))
    registry.gauge("host.disk.used", labels).set(Double(disk.used))
    registry.gauge("host.disk.available", labels).set(Double(disk.available))
    registry.gauge("host.disk.used_percent", labels).set(disk.usedPercent)
    registry.gauge("host.disk.inodes_percent", labels).set(disk.usedInodesPercent)
  }

  /// CPU time by state since boot, per processor, in percent.
  private func processors(_ registry: MetricsRegistry) {
    for times in HostMachine.processorTimes where times.total > 0 {
      let busy = times.total - times.idle - times.waitingForIO
      let states = [
        ("user", times.user), ("system", times.system), ("idle", times.idle), ("iowait", times.waitingForIO),
        ("total", busy),
      ]
      for (state, ticks) in states {
        registry.gauge("host.cpu.\(state)", [MetricLabel("cpu", times.name)]).set(ticks / times.total * 100)
      }
    }
  }
}

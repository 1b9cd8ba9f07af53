import ProconsulAgentConfiguration
import ProconsulKernel
import ProconsulTelemetry

extension Overload {
  /// Nil if overload protection is disabled.
  static func make(_ settings: RuntimeConfiguration.Limits.Overload) -> Overload? {
    guard settings.enabled else { return nil }
    let limits = Limits(
      delayMax: settings.maxDelay, watchesMax: settings.maxWatches, proxiesMax: settings.maxProxies, memory: memory)
    return Overload(limits, logger: LogOutput.logger("agent"))
  }

  /// The machine's memory in bytes, or the limit of the agent's control group if that is lower (cgroups(7)).
  private static var memory: Int {
    let group =
      ProcFile.text("/proc/self/cgroup").split(separator: "\n").first { $0.hasPrefix("0::") }?.dropFirst(3) ?? ""
    let limits = ["\(group)/memory.max", "/memory.max", "/memory/memory.limit_in_bytes"].map {
      Int(ProcFile.text("/sys/fs/cgroup" + $0).prefix { $0.isNumber })
    }
    let machine = MemoryTable.bytes("/proc/meminfo")["MemTotal"].flatMap { Int(exactly: $0) }
    return (limits + [machine]).compactMap(\.self).min() ?? .max
  }
}

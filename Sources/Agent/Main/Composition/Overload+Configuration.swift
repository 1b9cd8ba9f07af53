import ProconsulAgentConfiguration
import ProconsulKernel
import ProconsulSystem
import ProconsulTelemetry

extension Overload {
  /// Nil if overload protection is disabled.
  static func make(_ settings: RuntimeConfiguration.Limits.Overload) -> Overload? {
    guard settings.enabled else { return nil }
    let limits = Limits(
      delayMax: settings.maxDelay, watchesMax: settings.maxWatches, proxiesMax: settings.maxProxies,
      memory: HostMachine.memoryLimit ?? .max)
    return Overload(limits, logger: LogOutput.logger("agent"))
  }
}

import Logging
import Model
import ProconsulAgentConfiguration
import ProconsulSystem
import ProconsulTelemetry

/// Creates the configured log sinks other than the console.
enum LogSetup {
  static func sinks(
    _ logging: RuntimeConfiguration.Logging, level: LogLevel
  ) throws(AgentError) -> [any AdjustableLogSink] {
    var sinks: [any AdjustableLogSink] = []
    if !logging.file.isEmpty {
      let rotation = LogRotation(
        sizeLimit: logging.rotateBytes, ageLimit: logging.rotateDuration.nanoseconds, keptFiles: logging.rotateMaxFiles)
      do throws(LogFileError) {
        sinks.append(try QueuedSink(path: logging.file, rotation: rotation, level: level, json: logging.json))
      } catch {
        throw .configuration("Failed to setup logging: \(error)")
      }
    }
    if logging.enableSyslog, let sink = QueuedSink(facility: logging.syslogFacility, level: level, json: logging.json) {
      sinks.append(sink)
    }
    return sinks
  }

  /// Nil if there is none.
  static func audit(_ audit: RuntimeConfiguration.Audit) throws(AgentError) -> AuditLog? {
    guard audit.enabled else { return nil }
    let logger = LogOutput.logger("agent.audit")
    guard !audit.sinks.isEmpty else {
      logger.warning("the audit log needs a sink: audit { sink \"NAME\" { path = \"FILE\" } }")
      return nil
    }
    do {
      let files = try audit.sinks.map { sink in
        let rotation = LogRotation(
          sizeLimit: sink.rotateBytes, ageLimit: sink.rotateDuration.nanoseconds, keptFiles: sink.rotateMaxFiles)
        return try RotatingFile(path: sink.path, rotation: rotation, mode: sink.mode)
      }
      return AuditLog(files, includesValues: audit.includesValues, logger: logger)
    } catch {
      throw .configuration("Failed to open the audit log: \(error)")
    }
  }
}

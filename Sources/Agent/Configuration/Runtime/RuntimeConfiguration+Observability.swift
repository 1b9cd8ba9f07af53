import Basics
package import Model
package import ProconsulTelemetry

// Logs, metrics, traces and audit.
extension RuntimeConfiguration {
  package struct Logging: Sendable, Equatable {
    /// As written; parsed by `LogLevel(level)`.
    package var level: String
    package var json: Bool
    package var file: String
    package var rotateBytes: Int
    /// 0: 24 hours.
    package var rotateDuration: GoDuration
    /// 0: all are kept, -1: none.
    package var rotateMaxFiles: Int
    package var enableSyslog: Bool
    package var syslogFacility: String

    init(_ reader: inout SettingReader) {
      level = reader.string("log_level")
      json = reader.bool("log_json")
      file = reader.string("log_file")
      rotateBytes = reader.int("log_rotate_bytes")
      rotateDuration = reader.duration("log_rotate_duration")
      rotateMaxFiles = reader.int("log_rotate_max_files")
      enableSyslog = reader.bool("enable_syslog")
      syslogFacility = reader.string("syslog_facility")
    }
  }

  package struct Telemetry: Sendable, Equatable {
    package struct OTLP: Sendable, Equatable {
      /// Empty: none.
      package var endpoint: String
      package var encoding: Tracing.Encoding
      package var headers: [String: String]
      package var interval: GoDuration
      package var caFile: String

      init(_ reader: inout SettingReader) {
        endpoint = reader.collector("telemetry.otlp.endpoint")
        encoding = reader.choice("telemetry.otlp.protocol", as: Tracing.Encoding.self) ?? .httpProtobuf
        headers = reader.stringMap("telemetry.otlp.headers")
        interval = reader.interval("telemetry.otlp.interval")
        caFile = reader.string("telemetry.otlp.ca_file")
      }
    }

    package struct Certificates: Sendable, Equatable {
      package var isEnabled: Bool
      package var criticalDays: Int
      package var warningDays: Int
      package var infoDays: Int
      package var excludesRenewable: Bool
    }

    package var certificates: Certificates
    package var otlp: OTLP
    package var slowRequestThreshold: GoDuration
    package var disableHostname: Bool
    package var enableHostMetrics: Bool
    /// 0: no metrics for Prometheus.
    package var prometheusRetention: GoDuration
    package var allowedPrefixes: [String]
    package var blockedPrefixes: [String]
    package var filterDefault: Bool
    package var metricsPrefix: String
    package var statsdAddress: MetricsAddress?
    package var statsiteAddress: MetricsAddress?
    package var dogstatsdAddress: MetricsAddress?
    package var dogstatsdTags: [String]
    /// The options of Circonus by name, without `circonus_`.
    package var circonus: [String: String]

    init(_ reader: inout SettingReader, warnings: inout [String]) {
      certificates = Certificates(&reader)
      otlp = OTLP(&reader)
      slowRequestThreshold = reader.duration("telemetry.slow_request_threshold")
      disableHostname = reader.bool("telemetry.disable_hostname")
      enableHostMetrics = reader.bool("telemetry.enable_host_metrics")
      prometheusRetention = reader.duration("telemetry.prometheus_retention_time")
      filterDefault = reader.bool("telemetry.filter_default")
      metricsPrefix = reader.string("telemetry.metrics_prefix")
      statsdAddress = reader.metricsAddress("telemetry.statsd_address", usual: .datagram)
      statsiteAddress = reader.metricsAddress("telemetry.statsite_address", usual: .stream)
      dogstatsdAddress = reader.metricsAddress("telemetry.dogstatsd_addr", usual: .datagram)
      dogstatsdTags = reader.strings("telemetry.dogstatsd_tags")
      circonus = [:]
      for path in reader.values.paths where path.hasPrefix("telemetry.circonus_") {
        circonus[String(path.dropFirst("telemetry.circonus_".count))] = reader.string(path)
      }
      (allowedPrefixes, blockedPrefixes) = Self.prefixes(reader.strings("telemetry.prefix_filter"), &warnings)
      if !allowedPrefixes.contains(superseded), !blockedPrefixes.contains(superseded) {
        blockedPrefixes.append(superseded)
      }
    }

    /// Metrics that are off by default.
    var superseded: String { metricsPrefix + ".rpc.server.call" }

    private static func prefixes(_ rules: [String], _ warnings: inout [String]) -> ([String], [String]) {
      var allowed: [String] = []
      var blocked: [String] = []
      for rule in rules {
        switch rule.first {
        case nil: warnings.append("telemetry.prefix_filter: skipping an empty rule")
        case "+": allowed.append(String(rule.dropFirst()))
        case "-": blocked.append(String(rule.dropFirst()))
        default:
          warnings.append(
            "telemetry.prefix_filter: skipping a rule that lacks a leading + (allow) or - (block): \"\(rule)\"")
        }
      }
      return (allowed, blocked)
    }
  }

  /// Trace export.
  package struct Tracing: Sendable, Equatable {
    package enum Encoding: String, Sendable, CaseIterable {
      case httpProtobuf = "http/protobuf"
      case httpJSON = "http/json"
      case grpc
    }

    /// Empty: none.
    package var zipkinURL: String
    /// Empty: none.
    package var otlpEndpoint: String
    package var otlpEncoding: Encoding
    package var otlpHeaders: [String: String]
    package var caFile: String
    /// Fraction of requests to trace, 0 to 1.
    package var sampleRatio: Double
    package var serviceName: String
    package var tracesAgent: Bool

    init(_ reader: inout SettingReader) {
      zipkinURL = reader.collector("tracing.zipkin.url")
      otlpEndpoint = reader.collector("tracing.otlp.endpoint")
      otlpEncoding = reader.choice("tracing.otlp.protocol", as: Encoding.self) ?? .httpProtobuf
      otlpHeaders = reader.stringMap("tracing.otlp.headers")
      caFile = reader.string("tracing.ca_file")
      sampleRatio = reader.double("tracing.sample_ratio")
      tracesAgent = reader.bool("tracing.agent")
      serviceName = reader.string("tracing.service_name")
      if !(0...1).contains(sampleRatio) {
        reader.problem("tracing.sample_ratio: invalid value: \(sampleRatio). Must be between 0 and 1")
      }
    }
  }

  package struct Audit: Sendable, Equatable {
    package struct Sink: Sendable, Equatable {
      package var name: String
      package var path: String
      package var format: String
      package var mode: UInt32
      package var rotateDuration: GoDuration
      package var rotateBytes: Int
      package var rotateMaxFiles: Int
    }

    package var enabled: Bool
    package var rpcEnabled: Bool
    package var includesValues: Bool
    package var sinks: [Sink]

    init(_ reader: inout SettingReader) {
      enabled = reader.bool("audit.enabled")
      rpcEnabled = reader.bool("audit.rpc_enabled")
      includesValues = reader.bool("audit.include_values")
      sinks = []
      for (name, block) in reader.values.object("audit.sink") {
        let path = "audit.sink[\(name)]"
        for (key, allowed) in [("type", "file"), ("format", "json"), ("delivery_guarantee", "best-effort")] {
          if let value = block[key]?.string, value != allowed {
            reader.problem("\(path).\(key): invalid value: \"\(value)\", must be one of: \(allowed)")
          }
        }
        let mode = UInt32(block["mode"]?.string ?? "0600", radix: 8).flatMap { $0 <= 0o777 ? $0 : nil }
        if enabled, mode == nil { reader.problem("\(path).mode: must be octal, such as \"0600\"") }
        if enabled, (block["path"]?.string ?? "").isEmpty { reader.problem("\(path).path: is required") }
        sinks.append(
          Sink(
            name: name, path: block["path"]?.string ?? "", format: block["format"]?.string ?? "json",
            mode: mode ?? 0o600,
            rotateDuration: reader.duration(block["rotate_duration"]?.string ?? "", named: "\(path).rotate_duration"),
            rotateBytes: Int(clamping: block["rotate_bytes"]?.int ?? 0),
            rotateMaxFiles: Int(clamping: block["rotate_max_files"]?.int ?? 0)))
      }
    }
  }
}

extension SettingReader {
  /// Nil if the option is empty.
  fileprivate mutating func metricsAddress(_ path: String, usual: MetricsAddress.Transport) -> MetricsAddress? {
    let text = string(path)
    guard !text.isEmpty else { return nil }
    do {
      return try MetricsAddress(text, usual: usual)
    } catch {
      problem("\(path): \(Redaction.hidden(inURLs: text).goQuoted): \(error)")
      return nil
    }
  }

  /// The URL of a collector, or "".
  fileprivate mutating func collector(_ path: String) -> String {
    let url = string(path)
    if !url.isEmpty, !url.hasPrefix("http://"), !url.hasPrefix("https://") {
      problem("\(path): invalid URL: \(url), must begin with http:// or https://")
    } else if !url.isEmpty, WebAddress(url) == nil {
      problem("\(path): invalid URL: \(url), must name a host and a valid port")
    }
    return url
  }
}

extension RuntimeConfiguration.Telemetry.Certificates {
  init(_ reader: inout SettingReader) {
    isEnabled = reader.bool("telemetry.certificate.enabled")
    criticalDays = reader.int("telemetry.certificate.critical_threshold_days")
    warningDays = reader.int("telemetry.certificate.warning_threshold_days")
    infoDays = reader.int("telemetry.certificate.info_threshold_days")
    excludesRenewable = reader.bool("telemetry.certificate.exclude_auto_renewable")
    if min(criticalDays, warningDays, infoDays) < 0 {
      reader.problem("telemetry.certificate has a negative threshold: choose 0 or more days")
    }
  }
}

/// # Telemetry
///
/// What a process reports about itself: log records and their sinks (`Logs/`), metrics (`Metrics/`) and their export (`Export/`),
/// spans (`Tracing/`) and the audit log (`Audit/`). It owns formats and outputs and knows nothing of the other modules, which use
/// it through swift-log and `MetricsRegistry.shared`.

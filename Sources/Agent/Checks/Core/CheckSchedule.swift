import Model

/// When a check runs, and the timeout of a run.
struct CheckSchedule: Sendable, Equatable {
  /// Lower intervals are raised to this.
  static let shortestInterval = GoDuration.seconds(1)
  static let defaultTimeout = GoDuration.seconds(10)
  static let defaultScriptTimeout = GoDuration.seconds(30)

  /// From the end of one run to the start of the next, so that runs of one check never overlap.
  let interval: GoDuration
  let timeout: GoDuration

  init(_ definition: CheckType, kind: CheckKind) {
    interval = max(definition.interval, Self.shortestInterval)
    if definition.timeout > .zero {
      timeout = definition.timeout
    } else {
      timeout = kind == .script || kind == .docker ? Self.defaultScriptTimeout : Self.defaultTimeout
    }
  }

  /// The delay of the first run: a random part of the interval, so that checks registered together do not run together.
  func firstDelay(_ stagger: (GoDuration) -> GoDuration) -> GoDuration {
    min(max(stagger(interval), .zero), interval)
  }
}

import Model
import ProconsulProxySpec

/// What went wrong when extensions were applied.
struct ExtensionFailures {
  /// The errors of optional extensions, which are skipped, and all warnings.
  var problems: [String] = []
  /// The failed extensions whose listeners must be closed.
  var indispensable: [(item: ProxyExtension, reason: String)] = []
}

extension [EnvoyMessage] {
  /// Applies the extensions in order. One that fails changes nothing.
  ///
  /// - Parameter proxyKind: one of `ServiceKind`
  mutating func apply(_ extensions: [ProxyExtension], proxyKind: String, in scope: Scope) -> ExtensionFailures {
    var failures = ExtensionFailures()
    for item in extensions where item.applies(to: proxyKind) {
      do throws(ExtensionError) {
        let run = try ExtensionRun(item, on: self, proxyKind: proxyKind, in: scope)
        self = run.messages
        failures.problems += run.remarks.map { "extension \(item.settings.name): \($0)" }
      } catch {
        let reason = "extension \(item.settings.name): \(error)"
        if item.isIndispensable {
          failures.indispensable.append((item, reason))
        } else {
          failures.problems.append(reason)
        }
      }
    }
    return failures
  }
}

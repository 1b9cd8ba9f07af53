import Model
import ProconsulProxySpec

/// What went wrong when extensions were applied.
struct ExtensionFailures {
  /// What is wrong with optional ones, which are left out, and what others ask for in vain.
  var problems: [String] = []
  /// Those without which their listeners must not be open.
  var indispensable: [(item: ProxyExtension, reason: String)] = []
}

extension [EnvoyMessage] {
  /// Lets extensions change what a proxy is sent, one after the other. One that fails changes nothing.
  ///
  /// - Parameter proxyKind: one of `ServiceKind`
  mutating func apply(_ extensions: [ProxyExtension], proxyKind: String) -> ExtensionFailures {
    var failures = ExtensionFailures()
    for item in extensions where item.applies(to: proxyKind) {
      do throws(ExtensionError) {
        let run = try ExtensionRun(item, on: self, proxyKind: proxyKind)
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

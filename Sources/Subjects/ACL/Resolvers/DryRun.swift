import Basics
package import Logging
import Model
package import ProconsulAuthorization

/// ACL dry run: denials are only logged, once each.
package enum DryRun {
  package static func resolver(_ inner: any AuthorizerResolver, logger: Logger) -> DryRunResolver {
    let ledger = DryRunLedger(now: { WallClock.now() }) { refusal in
      logger.warning(
        "a request would be denied", metadata: ["accessor": "\(refusal.accessor)", "right": "\(refusal.header)"])
    }
    return DryRunResolver(inner, ledger: ledger)
  }
}

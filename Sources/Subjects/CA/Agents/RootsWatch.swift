import Basics
import Model
package import NIOCore
package import ProconsulKernel

extension RepeatedQuery<ConnectCARoots> {
  /// Starts to watch the CA's roots. A rotation must not be missed for long, so failures are retried every few seconds.
  ///
  /// - Parameter take: receives the roots on `loop`, once the CA has an active one.
  package static func roots(
    after index: UInt64, backend: any Backend, on loop: any EventLoop, token: @escaping @Sendable () -> String = { "" },
    take: @escaping @Sendable (Answer<CARoots>) -> Void
  ) -> any PendingQuery {
    let watch = RepeatedQuery(
      ConnectCARoots(), in: .default, after: index, backend: backend, on: loop, beginsAtLeader: false,
      backoff: Backoff(from: .seconds(1), upTo: .seconds(5)), token: token
    ) { answer, done in
      if !answer.value.activeID.isEmpty { take(answer) }
      done(true)
    }
    watch.start()
    return watch
  }
}

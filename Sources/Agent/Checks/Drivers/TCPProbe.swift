import Model
import NIOCore

/// Connects and disconnects. Passing if the connection is accepted and the TLS handshake, if configured, succeeds.
struct TCPProbe: Probe {
  let address: CheckAddress
  let tls: TLSOptions?
  let timeout: GoDuration
  let dialer: Dialer

  func run(on loop: any EventLoop, _ finish: @escaping Attempt.Finish) -> any CancellableRun {
    let attempt = Attempt(on: loop, timeout: timeout, finish)
    let address = address.text
    attempt.limit { .critical(attempt.lookupTimeout(of: address)?.text ?? "dial tcp \(address): i/o timeout") }
    let label = tls == nil ? "TCP" : "TCP+TLS"
    let opened = dialer.reach(self.address, tls: tls, on: loop, timeout: attempt.timeout) { attempt.opened($0) }
    opened.whenComplete { result in
      switch result {
      case .success: attempt.finish(.passing("\(label) connect \(address): Success"))
      case .failure(let error): attempt.finish(.critical((error as? NetworkFailure)?.text ?? "\(error)"))
      }
    }
    return attempt
  }
}

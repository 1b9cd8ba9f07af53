/// Where requests come from: a downstream connection, or the proxy itself.
protocol RequestSource: AnyObject {
  var connectionInfo: ConnectionInfo { get }
  /// Nil if no intentions apply.
  var policy: RBACPolicy? { get }
  /// Decides what happens to a request, and turns its head into the one that the upstream gets.
  func decide(_ request: Head, info: StreamInfo) -> RequestDecision
  /// Intentions have allowed a request, which is in flight until `streamEnded`.
  func exchangeStarted(_ exchange: ProxiedRequest)
  /// The connection is a tunnel from now on.
  func upgraded(by request: StreamInfo)
  func streamEnded(_ info: StreamInfo)
}

extension RequestSource {
  var policy: RBACPolicy? { nil }
}

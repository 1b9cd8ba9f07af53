import Basics
package import NIOCore
import ProconsulSystem
import SystemPackage

/// Stops a listener from accepting connections while the process is out of file descriptors. New clients wait in the socket's
/// backlog.
///
/// Without it the event loop spins: the system reports the pending connection again right after each failed accept. Belongs in
/// the pipeline of every listening socket.
package final class ConnectionGate: ChannelInboundHandler {
  package typealias InboundIn = any Channel
  package typealias InboundOut = any Channel

  /// Who connects to the listener.
  package enum Peers: Sendable {
    case clients
    /// Other agents of the cluster. Clients must never crowd them out, however many there are.
    case agents
  }

  private let peers: Peers
  private let budget: DescriptorBudget
  /// How long to wait next.
  private var pauses = 0
  private var resumption: Scheduled<Void>?

  /// How many connections may wait to be accepted. A client that finds the backlog full retries only after a second, so
  /// listeners request the system's maximum (`net.core.somaxconn` on Linux).
  package static let backlog = Int32(UInt16.max)

  static let backoff = Backoff(from: .milliseconds(10), upTo: .seconds(1))

  init(_ peers: Peers, budget: DescriptorBudget) {
    self.peers = peers
    self.budget = budget
  }

  /// For `ServerBootstrap.serverChannelInitializer`. It also gives the accepted connections their keepalive.
  package static func install(for peers: Peers) -> @Sendable (_ listener: any Channel) -> EventLoopFuture<Void> {
    { listener in
      listener.eventLoop.makeCompletedFuture {
        listener.keepAlive()
        try listener.pipeline.syncOperations.addHandler(ConnectionGate(peers, budget: .shared))
      }
    }
  }

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    context.fireChannelRead(data)
    pauses = 0
    if budget.isScarce(for: peers) { close(context, reason: Self.tooManyFiles) } else { budget.logRecovery() }
  }

  package func errorCaught(context: ChannelHandlerContext, error: any Error) {
    switch (error as? IOError).map({ Errno(rawValue: $0.errnoCode) }) {
    case .tooManyOpenFiles?: close(context, reason: Self.tooManyFiles)
    case .tooManyOpenFilesInSystem?: close(context, reason: "too many open files in system")
    case .noBufferSpace?, .noMemory?: close(context, reason: "cannot allocate memory")
    // The client gave up while waiting.
    case .connectionAbort?: break
    default: context.fireErrorCaught(error)
    }
  }

  package func channelInactive(context: ChannelHandlerContext) {
    resumption?.cancel()
    resumption = nil
    context.fireChannelInactive()
  }

  private static let tooManyFiles = "too many open files"

  private func close(_ context: ChannelHandlerContext, reason: String) {
    guard resumption == nil else { return }
    budget.logShortage(at: context.localAddress.map { "\($0)" } ?? "", reason)
    // Suppressing reads is not enough: after a failed accept the socket stays registered.
    try? context.channel.syncOptions?.setOption(.autoRead, value: false)
    wait(context)
  }

  private func wait(_ context: ChannelHandlerContext) {
    pauses += 1
    resumption = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(Self.backoff.delay(after: pauses))) {
      self.resumption = nil
      if self.budget.isScarce(for: self.peers) { return self.wait(context) }
      try? context.channel.syncOptions?.setOption(.autoRead, value: true)
    }
  }
}

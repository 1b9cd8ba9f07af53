import Logging
import Model
import NIOCore
import ProconsulAgentConfiguration
import ProconsulBaseSubjects
import ProconsulGossip
import ProconsulKernel
import ProconsulTelemetry

/// Periodically sends this agent's network coordinate to the servers.
struct CoordinateSender: Sendable {
  /// The longest interval, however many agents there are.
  private static let pauseMax = GoDuration.hours(24)

  let nodeName: String
  let scope: Scope
  let pool: GossipPool
  let backend: any Backend
  let datacenter: String
  let token: @Sendable () -> String
  let agentCount: @Sendable () -> Int
  let settings: RuntimeConfiguration.Coordinates

  func run(on loop: any EventLoop) async {
    let logger = LogOutput.logger("agent.coordinates")
    while !Task.isCancelled {
      let scaled = Double(agentCount()) / settings.rateTarget * 1_000_000_000
      let pause = min(
        max(Double(settings.intervalMinimum.nanoseconds), scaled), Double(Self.pauseMax.nanoseconds))
      // Up to 50 % jitter, so that agents started together do not send together.
      try? await Task.sleep(for: .nanoseconds(Int64(pause * Double.random(in: 1...1.5))))
      guard !Task.isCancelled, let coordinate = pool.coordinate else { continue }
      var update = NodeCoordinate()
      update.node = nodeName
      update.coord = coordinate
      backend.write(CoordinateUpdate(update), in: scope, datacenter: datacenter, token: token(), on: loop) {
        result in
        if case .failure(let error) = result {
          logger.debug("Coordinate update error", metadata: ["error": "\(error)"])
        }
      }
    }
  }
}

import Basics
import Logging
import Model
import ProconsulChecks
import Synchronization

extension LocalAgent {
  /// Assigns a port to each HTTP and gRPC check whose proxy exposes checks, and runs these checks through the proxy. Called
  /// after every change of services or checks.
  func updateExposedChecks() {
    // The check of another service may be waiting for a port that became free.
    while true {
      let taken = core.withLock { $0.state.index.exposureCandidates.isEmpty } ? [] : portsOfOtherNamespaces
      let plans = core.withLock { ExposurePlan.plans(&$0.state, ports: settings.exposedPorts, taken: taken) }
      for plan in plans { carryOut(plan) }
      guard plans.contains(where: { $0.port == 0 }) else { return }
    }
  }

  private func carryOut(_ plan: ExposurePlan) {
    do {
      guard let entry = core.withLock({ $0.state.check(plan.checkID) }) else { return }
      let runner = try runner(for: entry.check, definition: plan.definition, origin: entry.origin)
      let old = try change { (core) throws(LocalAgentError) in
        core.state.expose(check: plan.checkID, port: plan.port, definition: plan.definition)
        defer { core.runners[plan.checkID] = runner }
        return core.runners[plan.checkID]
      }
      old?.stop()
      runner.start()
    } catch {
      logger.warning(
        "cannot run check through its proxy", metadata: ["check": "\(plan.checkID)", "reason": "\(error)"])
    }
  }
}

/// The port at which a proxy exposes a check; 0 to stop exposing it.
struct ExposurePlan: Sendable, Equatable {
  var checkID: String
  var port: Int
  var definition: CheckType

  /// The changes needed since the last call. HTTP checks get the first ports, gRPC checks the next.
  static func plans(_ state: inout LocalState, ports: ClosedRange<Int>, taken: Set<Int> = []) -> [ExposurePlan] {
    var plans: [ExposurePlan] = []
    var used = taken
    func freePort(_ state: LocalState) -> Int? {
      ports.first { !used.contains($0) && state.index.checksByExposedPort[$0].isEmpty }
    }
    for serviceID in state.takeExposureCandidates().sorted(by: bytewiseLess) {
      let proxy = state.index.exposingProxies[serviceID].max(by: bytewiseLess).flatMap { state.service($0)?.service }
      let all = state.checks(of: serviceID)
      let checks =
        all.filter { $0.definition?.http.isEmpty == false }
        + all.filter { $0.definition?.http.isEmpty == true && $0.definition?.grpc.isEmpty == false }
      for entry in checks {
        guard let definition = entry.definition else { continue }
        let id = entry.check.checkID
        if let proxy, entry.check.exposedPort == 0 {
          guard let port = freePort(state) else {
            state.waitForExposedPort(service: serviceID)
            continue
          }
          used.insert(port)
          let address = proxy.address.isEmpty ? "127.0.0.1" : proxy.address
          plans.append(ExposurePlan(checkID: id, port: port, definition: definition.exposed(at: address, port: port)))
        } else if proxy == nil, entry.check.exposedPort != 0 {
          plans.append(ExposurePlan(checkID: id, port: 0, definition: definition.hidden))
        }
      }
    }
    return plans
  }
}

extension CheckType {
  /// The same check through a proxy that listens at `address:port`.
  func exposed(at address: String, port: Int) -> CheckType {
    var copy = self
    let authority = AddressFamily(of: address) == .ipv6 ? "[\(address)]:\(port)" : "\(address):\(port)"
    let grpc = options.grpc
    if let url = WebAddress(splitting: options.http) { copy.proxyHTTP = "\(url.scheme)://\(authority)\(url.target)" }
    if !grpc.isEmpty { copy.proxyGRPC = authority + (grpc.firstIndex(of: "/").map { grpc[$0...] } ?? "") }
    return copy
  }

  /// The same check without a proxy.
  var hidden: CheckType {
    var copy = self
    copy.proxyHTTP = ""
    copy.proxyGRPC = ""
    return copy
  }
}

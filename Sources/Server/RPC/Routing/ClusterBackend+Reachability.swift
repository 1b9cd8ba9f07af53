package import Basics
import Model
package import NIOCore
import ProconsulKernel
package import ProconsulOperator
import ProconsulRPCFraming

extension ClusterBackend {
  /// It covers one lost packet during the TCP handshake.
  package static let trialTimeout = Duration.seconds(2)

  /// On a client agent, why the routine probes of each server have failed since one last succeeded, by address.
  package var probeFailures: [String: ConnectionFailure] { monitor.failures.mapValues(\.reason) }

  /// Opens a new connection to each server, because established ones outlive firewall rules and certificates.
  ///
  /// - Returns: the reason for each address that did not respond.
  package func tryConnecting(to addresses: [String], on loop: any EventLoop) async -> [String: ConnectionFailure] {
    let trial = RPCClient(group: client.group, settings: client.settings, logger: client.logger)
    defer { trial.shutdown() }
    let calls = addresses.map { address in
      let failure = loop.makePromise(of: RPCError?.self)
      trial.call(
        "Status.Ping", RPCArgument(RPCEmpty()), to: address, timeout: TimeAmount(Self.trialTimeout),
        isRateLimited: false, on: loop
      ) { failure.succeed($0.connectionFailure) }
      return (address, failure.futureResult)
    }
    var reasons: [String: ConnectionFailure] = [:]
    for (address, failure) in calls { reasons[address] = (try? await failure.get())?.reason }
    return reasons
  }

  /// Has a server ask the agents of all partitions for their problems.
  package func rollCall(at address: String, token: String, on loop: any EventLoop) async throws -> [AgentProblem] {
    var request = DCSpecificRequest()
    request.options.token = token
    let problems: RPCList<AgentProblem> = try await ask(
      address, AgentProblem.rollCall, request, timeout: .seconds(10), on: loop)
    return problems.elements
  }
}

extension Result where Failure == RPCError {
  /// The error, unless the server itself has sent it.
  var connectionFailure: RPCError? {
    switch self {
    case .success, .failure(.remote): nil
    case .failure(let error): error
    }
  }
}

extension RPCError {
  /// The failure without the prefixes that say where an error occurred.
  package var reason: ConnectionFailure {
    switch self {
    case .connecting(let reason), .broken(let reason): reason
    case .timeout: ConnectionFailure(.timedOut, "i/o timeout")
    default: ConnectionFailure(self)
    }
  }
}

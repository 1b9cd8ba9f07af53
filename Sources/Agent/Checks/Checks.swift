import Basics
package import Model
import ProconsulSystem

/// # Checks
///
/// The runners of health checks: they probe a target at an interval, count down a TTL or follow the health of another service,
/// and report every result to an observer. `Core` holds their logic (thresholds, schedule, output) as values without I/O,
/// `Network` the shared connections, `Drivers` one runner per kind. This module owns the timers and sockets of running checks and
/// nothing else: it must not know where checks are registered, stored or synchronised, nor who may register them.

/// A runner, created by `makeCheck`. It does nothing before `start`.
package protocol RunningCheck: AnyObject, Sendable {
  var id: String { get }
  var kind: CheckKind { get }

  /// Starts the check. May call the observer before it returns. Later calls do nothing.
  func start()

  /// Stops the check for good and cancels a running probe. Idempotent, callable from any thread and from within a callback,
  /// never blocks. No callback starts afterwards; one that started on another thread just before may still be running, which an
  /// observer recognises by comparing `from` with the check that it holds under that id.
  func stop()

  /// Sets the status reported by the application. Restarts the countdown and calls the observer before it returns.
  ///
  /// - Throws: `CheckError.notTTL` for any other kind of check.
  func setTTL(status: CheckStatus, output: String) throws(CheckError)
}

extension RunningCheck {
  package func setTTL(status: CheckStatus, output: String) throws(CheckError) { throw .notTTL(id: id) }
}

/// Receives results. Called on any thread, for every run with a result, even if nothing changed.
package protocol CheckObserver: Sendable {
  func checkUpdated(id: String, from check: any RunningCheck, status: CheckStatus, output: String)
}

/// Where a definition came from. Determines whether its scripts may run.
package enum CheckOrigin: Sendable {
  case configurationFile
  case api
}

/// Creates the runner of a check.
///
/// - Parameters:
///   - id: the id under which results are reported.
///   - serviceID: the service that the check belongs to, or "" for the node.
///   - initial: the registered status; the log reports changes from it.
/// - Throws: `invalid`, `scriptsDisabled` and `osServicesUnsupported`.
package func makeCheck(
  id: String, serviceID: String, definition: CheckType, origin: CheckOrigin, initial: CheckStatus,
  observer: any CheckObserver, environment: CheckEnvironment
) throws(CheckError) -> any RunningCheck {
  if let problem = definition.problemText { throw .invalid(problem) }
  try environment.scripts.admit(definition, from: origin)
  let kind = definition.kind
  let ownLimit = definition.outputMaxSize
  let outputLimit = max(1, ownLimit > 0 ? min(ownLimit, environment.outputMaxSize) : environment.outputMaxSize)
  let log = CheckLog(id: id, serviceID: serviceID, initial: initial, logger: environment.logger)
  if kind == .alias {
    return AliasCheck(id: id, definition: definition, log: log, observer: observer, environment: environment)
  }
  guard let probe = try makeProbe(kind, definition, outputLimit: outputLimit, environment) else {
    return TTLCheck(
      id: id, definition: definition, outputLimit: outputLimit, log: log, observer: observer, environment: environment)
  }
  return IntervalCheck(
    id: id, kind: kind, probe: probe, definition: definition, log: log, observer: observer, environment: environment)
}

/// The probe for a kind of check; nil for kinds without one.
func makeProbe(
  _ kind: CheckKind, _ definition: CheckType, outputLimit: Int, _ environment: CheckEnvironment
) throws(CheckError) -> (any Probe)? {
  let timeout = CheckSchedule(definition, kind: kind).timeout
  let dialer = Dialer(contexts: environment.tls)
  let tls = TLSOptions(skipsVerification: definition.tlsSkipVerify, serverName: definition.tlsServerName)
  var http2 = tls
  http2.offersHTTP2 = true
  let target = definition.optionsInEffect
  switch kind {
  case .http:
    return HTTPProbe(
      url: target.http, parsedURL: Result { () throws(NetworkFailure) in try WebAddress(ofCheck: target.http) },
      method: definition.method.isEmpty ? "GET" : definition.method,
      headers: definition.header, body: definition.body, followsRedirects: !definition.disableRedirects, tls: tls,
      timeout: timeout, outputLimit: outputLimit, dialer: dialer,
      expected: ExpectedResponse(codes: definition.expectedStatus, text: definition.expectedText))
  case .grpc:
    return GRPCProbe(
      target: target.grpc, tls: definition.grpcUseTLS ? http2 : nil, timeout: timeout, dialer: dialer
    )
  case .h2ping:
    return H2PingProbe(
      address: CheckAddress(definition.h2ping), tls: definition.h2pingUseTLS ?? true ? http2 : nil, timeout: timeout,
      dialer: dialer)
  case .tcp:
    return TCPProbe(
      address: CheckAddress(definition.tcp), tls: definition.tcpUseTLS ? tls : nil, timeout: timeout, dialer: dialer)
  case .udp: return UDPProbe(address: definition.udp, timeout: timeout)
  case .docker:
    return DockerProbe(
      container: definition.dockerContainerID, arguments: definition.scriptArgs, daemon: environment.dockerHost,
      timeout: timeout, outputLimit: outputLimit, dialer: dialer)
  case .osService:
    guard SystemInterface.hasSystemd else { throw .osServicesUnsupported }
    return OSServiceProbe(service: definition.osService, timeout: timeout)
  case .script: return ScriptProbe(arguments: definition.scriptArgs, timeout: timeout, outputLimit: outputLimit)
  case .ttl, .alias: return nil
  }
}

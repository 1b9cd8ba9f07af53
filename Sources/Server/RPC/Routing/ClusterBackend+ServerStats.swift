import Model
package import NIOCore
import ProconsulKernel
package import ProconsulOperator
import ProconsulRPCFraming

extension ClusterBackend {
  static let vitalsTimeout = TimeAmount.seconds(3)

  /// Queries one server directly, with or without a leader. If it does not provide diagnostics, as Consul's servers do
  /// not, it is asked for its leader and peers, and the result has no timestamp.
  package func vitals(of address: String, token: String, on loop: any EventLoop) async throws -> ServerStats {
    var request = DCSpecificRequest()
    request.options.token = token
    do {
      return try await ask(address, ServerStats.method, request, on: loop)
    } catch RPCError.remote {
      var vitals = ServerStats()
      vitals.leader = try await ask(address, "Status.Leader", request, on: loop)
      vitals.voters = try await (ask(address, "Status.Peers", request, on: loop) as RPCList<String>).elements
      return vitals
    }
  }

  /// Calls one server directly.
  func ask<Reply: FieldValue>(
    _ address: String, _ method: String, _ request: DCSpecificRequest, timeout: TimeAmount = vitalsTimeout,
    on loop: any EventLoop
  ) async throws -> Reply {
    let promise = loop.makePromise(of: ByteBuffer.self)
    let call = client.call(method, argument(request), to: address, on: loop) {
      promise.completeWith($0.mapError { $0 })
    }
    // Includes the time to connect.
    let deadline = loop.scheduleTask(in: timeout) {
      call?.cancel()
      promise.fail(RPCError.timeout)
    }
    defer { deadline.cancel() }
    return try Reply(decoding: try await promise.futureResult.get())
  }
}

import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulRPCFraming
import ProconsulServer

extension RPCMethodTable {
  /// Executes prepared queries, including their failover to other datacenters.
  mutating func registerExecution() {
    register(PreparedQueryExecute.method) { [backend, server] body, loop, completion in
      guard var request = ReadArguments<PreparedQueryExecute>.decode(body, orFail: completion) else { return nil }
      let forwarded = backend.forwarded(&request, body)
      let options = request.options.queryOptions(in: .default, datacenter: request.datacenter)
      return backend.route(RouteRequirements(PreparedQueryExecute.method, options), forwarded, on: loop, completion) {
        [request] completion in
        var query = request.query
        query.datacenter = server.datacenter
        backend.execute(query, options, on: loop) { result in
          completion(
            result.flatMap { answer in
              Result { () throws(ServerError) in
                var response = try PreparedQueryExecute.response(answer.value)
                PreparedQueryExecute.setMeta(RPCQueryMeta(answer), of: &response)
                return ByteBuffer.messagePack(response)
              }
            })
        }
        return nil
      }
    }
  }
}

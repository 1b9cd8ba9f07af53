import Model
import NIOCore
import ProconsulCA
import ProconsulKernel
import ProconsulServer

extension RPCMethodTable {
  /// Available to agents with and without a certificate: the intro token authorizes the request.
  mutating func registerAutoConfiguration() {
    answer(InitialConfiguration.method) {
      [backend, server] (call: AutoConfigCall, loop, completion: @escaping RPCAnswer<AutoConfigReply>) in
      guard call.message.datacenter == server.datacenter else {
        let wanted = call.message.datacenter.goQuoted
        return completion(
          .failure(.invalid("this server is not in datacenter \(wanted): correct auto_config.server_addresses")))
      }
      backend.write(InitialConfiguration(call.message), in: .default, datacenter: "", token: call.token, on: loop) {
        result in
        completion(result.map { AutoConfigReply($0) })
      }
    }
  }
}

// A service in the mesh without a proxy.
//   swift run Native serve api 9090    greets whoever may call api
//   swift run Native call web api      calls api as web
import ConsulClient
import Foundation
import NIOCore
import NIOPosix

typealias Connection = NIOAsyncChannel<ByteBuffer, ByteBuffer>

func serve(_ name: String, port: Int, _ identity: MeshIdentity, _ client: ConsulClient) async throws {
  let listener = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
    .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
    .bind(host: "127.0.0.1", port: port) { channel in
      channel.eventLoop.makeCompletedFuture {
        try channel.pipeline.syncOperations.addHandler(identity.serverHandler())
        return try Connection(wrappingChannelSynchronously: channel)
      }
    }
  var service = Consul.ServiceDefinition(name: name, address: "127.0.0.1", port: port)
  service.isMeshNative = true
  try await client.agent.register(service)
  try await listener.executeThenClose { connections in
    for try await connection in connections {
      Task {
        try await connection.executeThenClose { inbound, outbound in
          try await outbound.write(ByteBuffer(string: "hello from \(name)"))
          for try await _ in inbound {}
        }
      }
    }
  }
}

func call(_ destination: String, _ identity: MeshIdentity, _ client: ConsulClient) async throws {
  let instance = try await ServiceBalancer(client, service: destination, inMesh: true).next()
  let connection = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
    .connect(host: instance.host, port: instance.port) { channel in
      channel.eventLoop.makeCompletedFuture {
        try channel.pipeline.syncOperations.addHandler(identity.clientHandler(to: destination))
        return try Connection(wrappingChannelSynchronously: channel)
      }
    }
  try await connection.executeThenClose { inbound, _ in
    print(try await inbound.first { _ in true }.map(String.init(buffer:)) ?? "refused")
  }
}

let arguments = CommandLine.arguments
guard arguments.count == 4 else {
  print("usage: Native serve NAME PORT | Native call NAME DESTINATION")
  exit(2)
}
let client = try ConsulClient(ClientConfiguration(environment: ProcessInfo.processInfo.environment))
let name = arguments[2]
let identity = try await MeshIdentity(client, service: name) { print("refused:", $0) }
if arguments[1] == "serve", let port = Int(arguments[3]) {
  try await serve(name, port: port, identity, client)
} else {
  do { try await call(arguments[3], identity, client) } catch { print("refused:", error) }
}

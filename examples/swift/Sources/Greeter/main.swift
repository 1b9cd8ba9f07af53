// Calls /hello.Greeter/SayHello for each line of input: swift run Greeter 'consul://127.0.0.1:8500/hello?healthy=true'
import ConsulGRPC
import GRPCCore
import GRPCNIOTransportHTTP2Posix

/// Plain text, in place of generated messages.
struct Text: MessageSerializer, MessageDeserializer {
  func serialize<Bytes: GRPCContiguousBytes>(_ message: String) -> Bytes { Bytes(message.utf8) }

  func deserialize<Bytes: GRPCContiguousBytes>(_ bytes: Bytes) -> String {
    bytes.withUnsafeBytes { String(decoding: $0, as: UTF8.self) }
  }
}

let url = CommandLine.arguments.dropFirst().first ?? "consul://127.0.0.1:8500/hello?healthy=true"
let transport = try HTTP2ClientTransport.Posix(
  target: ConsulTarget(url), transportSecurity: .plaintext, resolverRegistry: .withConsul)

try await withGRPCClient(transport: transport) { client in
  while let name = readLine() {
    do {
      let greeting = try await client.unary(
        request: ClientRequest(message: name),
        descriptor: MethodDescriptor(fullyQualifiedService: "hello.Greeter", method: "SayHello"),
        serializer: Text(), deserializer: Text(), options: .defaults
      ) { try $0.message }
      print(greeting)
    } catch let error as RPCError where error.code == .unavailable {
      // This can happen to a call that begins just as its instance leaves the list.
      print("unavailable")
    }
  }
}

import ConsulClient
import Model

/// `consul connect certificates`: for applications that join the mesh without a proxy, and read their keys from
/// files.
enum CertificatesCommand {
  private static let service = Flag.string("service", "Name of the service.").offering(.services)
  private static let folder = Flag.string(
    "dir", placeholder: "path", "Directory to write the files to. It must already exist.")
  private static let once = Flag.bool(
    "once", "Write the files once and exit, for example just before the application starts.")

  static var command: Command {
    Command(
      usage: "Usage: consul connect certificates [options] -service=NAME -dir=PATH",
      about: """
        Provides an application with its service mesh certificate as files, so that it can join the mesh without a
        proxy. The command writes the service's certificate and private key to identity.pem, and the mesh's root
        certificates to roots.pem.

            $ consul connect certificates -service=hello -dir=/run/hello

        The command runs until it is interrupted, and replaces the files when the certificate is renewed or a root is
        added. Only the user who runs the command can read the files. The token needs service:write.
        """,
      clientFlags: ClientFlags.connection,
      flags: ClientFlags.tenancy + AgentlessFlags.all + [service.any, folder.any, once.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let name = invocation[service]
      if name.isEmpty || invocation[folder].isEmpty { throw CommandFailure("-service and -dir are required") }
      let connection = try AgentlessFlags.client(invocation)
      let mesh = connection.client.mesh
      try await connection.loggingOutAfter {
        try await Interrupts.cancelling {
          try await withThrowingTaskGroup(of: Void.self) { tasks in
            tasks.addTask {
              try await keep("roots.pem", invocation, connection.client, { try await mesh.roots($0) }) {
                $0.roots.map(\.rootCert)
              }
            }
            // Certificate and key share one file, so that a reader never sees a certificate with the wrong key.
            tasks.addTask {
              try await keep("identity.pem", invocation, connection.client, { try await mesh.leaf(for: name, $0) }) {
                [$0.certPEM, $0.privateKeyPEM.revealed]
              }
            }
            for try await _ in tasks {}
          }
        }
      }
      return 0
    }
  }

  private static func keep<Value>(
    _ file: String, _ invocation: Invocation, _ client: ConsulClient, _ read: @escaping Updates<Value>.Read,
    blocks: (Value) -> [String]
  ) async throws {
    let path = "\(invocation[folder])/\(file)"
    func write(_ value: Value) throws {
      try SecretFile.write(Secret(blocks(value).map { $0.trimmed + "\n" }.joined()), to: path)
      invocation.console.out("Wrote \(path)")
    }
    if invocation[once] {
      return try await explaining("Error writing \(path)") { try write(await read(QueryOptions()).value) }
    }
    let updates = client.watch(read) {
      invocation.console.err("Error reading the content of \(path); retrying: \(describe($0))")
    }
    try await explaining("Error writing \(path)") { for try await value in updates { try write(value) } }
  }
}

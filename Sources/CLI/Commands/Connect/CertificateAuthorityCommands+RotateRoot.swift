import ConsulClient
import Model
import ProconsulCA

extension CertificateAuthorityCommands {
  private static let wait = Flag.duration(
    "wait", default: .seconds(60),
    "How long agents have to renew their certificates. They begin within 20 seconds, and by default the leader signs 50 "
      + "certificates per second, so allow more time for over 1,000 proxies.")
  private static let finishes = Flag.bool(
    "finish",
    "Do not create a root, but only wait and stop trusting the former roots. Use this flag after you have changed the "
      + "root with set-config, after an interruption, and in each secondary datacenter.")

  static var rotateRoot: Command {
    Command(
      usage: "Usage: consul connect ca rotate-root [options]",
      about: """
        Invalidates all leaf certificates of the mesh, for example because one of them was stolen. The command creates
        a new root, waits while the agents renew their certificates, and then stops trusting the former roots.

        Whoever still has a service's ACL token can get a new certificate, so delete stolen tokens first. Connections
        that are already open stay open until one of their proxies restarts.
        """,
      clientFlags: ClientFlags.query, flags: [wait.any, finishes.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      guard invocation[wait] >= .zero else { throw CommandFailure("-wait must not be negative") }
      if !invocation[finishes] {
        try await take(.start, invocation)
        invocation.console.out("Created a new root. If this command is interrupted, run it again with -finish.")
      }
      invocation.console.out("Waiting \(invocation[wait]) for the agents to renew their certificates")
      try await Task.sleep(for: invocation[wait].duration)
      try await take(.finish, invocation)
      invocation.console.out("The mesh now trusts only the active root")
      return 0
    }
  }

  private static func take(_ step: RootRotationStep, _ invocation: Invocation) async throws {
    let request = APIRequest("PUT", "/v1/connect/ca/rotation", invocation.queryOptions, ["step": step.rawValue])
    _ = try await invocation.perform(request, "Error rotating the root")
  }
}

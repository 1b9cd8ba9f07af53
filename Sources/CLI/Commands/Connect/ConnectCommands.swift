import ConsulClient
import Model

/// `consul connect …`: the service mesh.
enum ConnectCommands {
  static let group = CommandGroup(
    usage: "Usage: consul connect <subcommand> [options] [args]",
    about: "Manages the service mesh.",
    entries: [
      .group("ca", "Manages the Connect CA", CertificateAuthorityCommands.group),
      .command("certificates", "Writes a service's mesh certificate to files, and keeps them current") {
        CertificatesCommand.command.checkingScope(.none)
      },
      .command("envoy", "Starts Envoy as a sidecar or gateway") { EnvoyCommand.command.checkingScope(.none) },
      .command("expose", "Exposes a service through an ingress gateway") { ExposeCommand.command },
      .command("proxies", "Lists the proxies that are connected to an agent") { ProxiesCommand.command },
      .command("proxy", "Runs the built-in proxy as a sidecar or gateway") {
        ProxyCommand.command.checkingScope(.none)
      },
      .command("redirect-traffic", "Sends the traffic of a host through its proxy") {
        RedirectTrafficCommand.command.checkingScope(.none)
      },
      .command("tap", "Shows the live requests of a service") { TapCommand.command.offering(.services) },
    ])
}

/// `consul connect ca …`: the configuration of the Connect CA.
enum CertificateAuthorityCommands {
  static let group = CommandGroup(
    usage: "Usage: consul connect ca <subcommand> [options] [args]",
    about: "Shows and updates the configuration of the Connect certificate authority.",
    entries: [
      .command("get-config", "Shows the configuration") { get },
      .command("rotate-root", "Replaces the root, and invalidates all leaf certificates") { rotateRoot },
      .command("set-config", "Updates the configuration") { set },
    ])

  static var get: Command {
    Command(
      usage: "Usage: consul connect ca get-config [options]",
      about: "Shows the configuration of the Connect CA as JSON.",
      clientFlags: ClientFlags.query
    ) { invocation in
      let client = try invocation.quietClient()
      let configuration = try await explaining("Error querying CA configuration") {
        try await client.mesh.authorityConfiguration(invocation.queryOptions)
      }
      invocation.console.out(configuration.prettyText)
      return 0
    }
  }

  private static let file = Flag.string(
    "config-file", default: "", "JSON file with the fields Provider and Config.")
  private static let force = Flag.bool(
    "force-without-cross-signing",
    "Rotate the root even if the current root cannot cross-sign the new one. Connections between services may "
      + "fail until all services have new certificates."
  )

  static var set: Command {
    Command(
      usage: "Usage: consul connect ca set-config [options]",
      about:
        "Replaces the configuration of the Connect CA. If this requires a new root certificate, the root is rotated "
        + "and the current one stays trusted as long as it is needed.",
      clientFlags: ClientFlags.query,
      flags: [file.any, force.any]
    ) { invocation in
      let path = invocation[file]
      if path.isEmpty { throw CommandFailure("The -config-file flag is required") }
      let text = try await explaining("Error reading config file") { try FileReader.readText(path) }
      var configuration = try await explaining("Error parsing config file") {
        do throws(JSONError) { return try Dynamic(json: text) } catch {
          throw CommandFailure(error.description(in: text))
        }
      }
      if invocation[force], var members = configuration.object {
        members["ForceWithoutCrossSigning"] = true
        configuration = .object(members)
      }
      let client = try invocation.quietClient()
      try await explaining("Error setting CA configuration") { [configuration] in
        try await client.mesh.setAuthorityConfiguration(configuration)
      }
      invocation.console.out("Configuration updated!")
      return 0
    }
  }
}

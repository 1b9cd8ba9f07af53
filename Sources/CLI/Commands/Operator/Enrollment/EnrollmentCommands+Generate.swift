import Basics
import Model
import ProconsulEnrollment
import ProconsulKernel

extension EnrollmentCommands {
  private static let datacenter = Flag.string(
    "datacenter", default: "dc1", "Name of the new datacenter. The default is dc1.")
  private static let domain = Flag.string(
    "domain", default: "consul", "DNS domain of the new datacenter. The default is consul.")
  private static let addresses = Flag.strings(
    "address", placeholder: "host",
    "Host name or IP address at which machines will reach a server, optionally with the RPC port. Client agents then "
      + "need no retry_join. May be given several times.")
  private static let lifetime = Flag.duration(
    "ttl", default: .hours(8760), "How long client agents can join with their token. The default and maximum is 8760h.")
  private static let window = Flag.duration(
    "create-within", default: .hours(24),
    "How long the servers' token can create the datacenter. After this time, it only adds servers to the existing one. "
      + "The default is 24h.")

  static var generate: Command {
    Command(
      usage: "Usage: consul operator enrollment generate [options]",
      about: """
        Generates the secrets of a new datacenter and prints them. The command needs no agent, so you can run it before
        any machine exists. It prints a founding token for the servers, a join token for the client agents, the
        management token and the certificate of the agent CA.

        Start all servers with the founding token as their join token, and with bootstrap_expect and retry_join. All
        machines can start at once, in any order. Anyone who has the founding token has full control of the datacenter.

            $ consul operator enrollment generate -datacenter=eu-1 -ephemeral -format=json > secrets.json
        """,
      flags: [datacenter.any, domain.any, addresses.any, lifetime.any, window.any, ReportFormat.flag.any]
        + EphemeralFlags.all
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let isJSON = try ReportFormat.isJSON(invocation)
      let secrets = try secrets(invocation)
      let text = """
        Founding token for the servers:
        \(secrets.serverToken.revealed)

        Join token for the client agents:
        \(secrets.clientToken.revealed)

        Management token:
        \(secrets.managementToken.revealed)

        Certificate of the agent CA:
        \(secrets.authority.split(separator: "\n").joined(separator: "\n"))
        """
      invocation.console.out(isJSON ? try Dynamic(json: Array(secrets.json.utf8)).prettyText : text)
      return 0
    }
  }

  private static func secrets(_ invocation: Invocation) throws -> DatacenterSecrets {
    let name = invocation[datacenter]
    guard Machine.problem(withName: name) == nil, name == name.lowercased(), !name.contains(".") else {
      throw CommandFailure("-datacenter allows only lower-case letters, digits, - and _")
    }
    let given = invocation[domain]
    guard let zone = ExtraNames.normalized(String(given.dropLast(given.hasSuffix(".") ? 1 : 0))),
      IPAddress(zone) == nil, !zone.hasPrefix("*")
    else { throw CommandFailure("-domain is not a DNS name") }
    guard invocation[lifetime] > .zero else { throw CommandFailure("-ttl must be positive") }
    guard (GoDuration.seconds(1)...GoDuration.hours(8760)).contains(invocation[window]) else {
      throw CommandFailure("-create-within must be between 1s and 8760h")
    }
    var order = JoinTokenOrder()
    order.description = "Generated with the founding token"
    order.lifetime = invocation[lifetime]
    order.addresses = invocation[addresses]
    order.forgetAfter = try EphemeralFlags.time(invocation)
    if let problem = order.problem { throw CommandFailure("Cannot generate the secrets: \(problem)") }
    let now = WallClock.now()
    return try DatacenterSecrets(
      datacenter: name, domain: zone, clients: order, deadline: now.adding(invocation[window]), now: now)
  }
}

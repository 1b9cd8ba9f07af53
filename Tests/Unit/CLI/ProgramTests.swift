import Glibc
import ProconsulTestIsolation
import Testing

@testable import ProconsulCLI

/// The program as a whole, without an agent: exit codes, and what goes to which stream.
@Suite(.exclusive) struct ProgramTests {
  @Test(
    "Without a command, or with an unknown one, the list of commands goes to standard error",
    arguments: [
      [], ["bogus"], ["configtest"],
    ])
  func unknownCommand(words: [String]) async {
    let captured = CapturedConsole()
    let code = await CommandLineInterface.run(
      arguments: words, environment: Environment([:]), console: captured.console)
    #expect(code == 127)
    #expect(captured.out.isEmpty)
    #expect(captured.err.hasPrefix("Usage: consul [--version] [--help] <command> [<args>]\n"))
    #expect(captured.err.contains(words.isEmpty ? "\nAvailable commands are:\n" : "\nUnknown command"))
  }

  @Test("Requested help goes to standard output", arguments: ["-h", "-help", "--help"])
  func help(flag: String) async {
    for words in [[flag], ["kv", flag], ["kv", "get", flag], ["kv", "get", "a", flag], ["lock", flag]] {
      let captured = CapturedConsole()
      let code = await CommandLineInterface.run(
        arguments: words, environment: Environment([:]), console: captured.console)
      #expect(code == 0)
      #expect(captured.err.isEmpty)
      #expect(captured.out.hasPrefix("Usage: consul"))
    }
  }

  @Test(
    "A group without a subcommand, or with an unknown one, explains itself on standard error",
    arguments: [
      ["kv"], ["kv", "bogus"], ["catalog"], ["catalog", "bogus", "web"],
    ])
  func groups(words: [String]) async {
    let captured = CapturedConsole()
    let code = await CommandLineInterface.run(
      arguments: words, environment: Environment([:]), console: captured.console)
    #expect(code == 1)
    #expect(captured.out.isEmpty)
    #expect(captured.err.contains(words.count == 1 ? "\nSubcommands:\n" : "\nUnknown command \"bogus\".\n"))
  }

  @Test("Commands are sorted alphabetically and can all be created")
  func tree() {
    func check(_ entries: [CommandTree.Entry]) {
      let names = entries.map(\.name)
      #expect(names == names.sorted())
      for entry in entries {
        switch entry.node {
        case .group(let group): check(group.entries)
        case .command(let make):
          let command = make()
          let flags = (command.clientFlags + command.flags).map(\.name)
          #expect(Set(flags).count == flags.count, "\(command.usage) has a flag twice")
          #expect(command.usage.hasPrefix("Usage: consul "))
        }
      }
    }
    check(CommandTree.root.entries)
  }

  @Test("An unknown flag is reported with the nearest one")
  func wrongFlag() async {
    let (code, out, err) = await runProgram("keygen", "-bogus")
    #expect(code == 1)
    #expect(out.isEmpty)
    #expect(err.hasPrefix("flag provided but not defined: -bogus\nUsage: consul keygen"))
    let lines = await runProgram("kv", "get", "-recurs", "a").err.split(separator: "\n")
    #expect(lines.count == 4 && lines[2] == "Did you mean -recurse?")
  }

  @Test(
    "Arguments that are missing, too many or at odds are refused before an agent is asked",
    arguments: [
      (["kv", "get"], "Error! Missing KEY argument"),
      (["kv", "get", ""], "Error! Missing KEY argument"),
      (["kv", "get", "a", "b"], "Too many arguments (expected 1, got 2)"),
      (["kv", "put"], "Error! Missing KEY argument"),
      (["kv", "put", "k", "1", "2"], "Error! Too many arguments (expected 1 or 2, got 3)"),
      (["kv", "put", "dash", "--", "-x"], "Error! Too many arguments (expected 1 or 2, got 3)"),
      (["kv", "put", "f", "@absent.json"], "Error! Failed to read file: open absent.json: no such file or directory"),
      (["kv", "put", "-base64", "i", "%%%"], "Error! Cannot base 64 decode data: illegal base64 data at input byte 0"),
      (["kv", "put", "-acquire", "k", "x"], "Error! Locks belong to a session: pass its id as -session"),
      (["kv", "put", "/slash", "x"], "Error! Failed writing data: Invalid key. Key must not begin with a '/': /slash"),
      (["kv", "delete"], "Error! Missing KEY argument"),
      (["kv", "delete", "-modify-index=1", "a"], "-modify-index is only checked with -cas: add -cas"),
      (["kv", "delete", "-cas", "-recurse", "-modify-index=3", "b"], "-cas works on a single key: remove -recurse"),
      (
        ["kv", "delete", "-cas", "a"],
        "-cas needs the key's current index as -modify-index: \"consul kv get -detailed\" shows it"
      ),
      (["kv", "export", "a", "b"], "Too many arguments (expected 1, got 2)"),
      (["kv", "import"], "Error! Missing DATA argument"),
      (["kv", "import", "a", "b"], "Error! Too many arguments (expected 1, got 2)"),
      (["kv", "import", "not json"], "Cannot unmarshal data: invalid character 'o' in literal null (expecting 'u')"),
      (
        ["kv", "import", #"[{"key": "bad", "value": "%%%"}]"#],
        "Error base 64 decoding value for key bad: illegal base64 data at input byte 0"
      ),
      (["catalog", "nodes", "extra"], "Too many arguments (expected 0, got 1)"),
      (["members", "-status=["], "Failed to compile status regexp: error parsing regexp: missing closing ]: `[`"),
      (["members", "-status", "x("], "Failed to compile status regexp: error parsing regexp: missing closing ): `x(`"),
      (["maint", "-enable", "-disable"], "-enable and -disable conflict: pass only one"),
      (["maint", "-disable", "-reason=x"], "-reason explains why maintenance begins: use it with -enable"),
      (["maint", "-service=web"], "-service needs an action: add -enable or -disable"),
      (["event", "-name=a", "-tag=blue"], "-tag filters the tags of services: add -service"),
      (
        ["event", "-name=a", "-service=["],
        "Failed to compile service filter regexp: error parsing regexp: missing closing ]: `[`"
      ),
      (["lock", "locks/a"], "Expected a key prefix and the program to run under the lock"),
      (["lock", "-n=0", "locks/a", "true"], "-n must be 1 or more"),
      (["lock", "-timeout=-1s", "locks/a", "true"], "-timeout must not be negative"),
      (["lock", "-monitor-retry=-1", "locks/a", "true"], "-monitor-retry must not be negative"),
      (["watch", "-type=nonsense"], "Unsupported watch type: nonsense"),
      (["watch", "-type=connect_roots"], "Type connect_roots works only in the watches of an agent's configuration"),
      (
        ["watch", "-type=services", "-passingonly=maybe"],
        #"-passingonly must be true or false, not "maybe""#
      ),
      (["version", "-format=yaml"], "Unknown format: yaml"),
      (["validate"], "Nothing to validate: pass configuration files or directories"),
      (["validate", "-config-format=toml", "x"], "unknown -config-format: choose hcl or json"),
      (
        ["validate", "absent.hcl"],
        "Config validation failed: config: Open failed on absent.hcl. open absent.hcl: no such file or directory"
      ),
      (["agent", "-dev", "extra"], "==> Unexpected extra arguments: [extra]"),
      (["agent", "-bind", "127.0.0.1"], "==> data_dir cannot be empty"),
      (["services", "register"], "Nothing to register: pass -name, or files with service definitions"),
      (["services", "register", "-port=1"], "Nothing to register: pass -name, or files with service definitions"),
      (
        ["services", "register", "-name=x", "web.json"],
        "Files cannot be combined with -name or -id: define the service one way"
      ),
      (
        ["services", "register", "absent.json"],
        "Error: config: Open failed on absent.json. open absent.json: no such file or directory"
      ),
      (
        ["services", "register", "-name=x", "-tagged-address=lan=10.0.0.1:port"],
        "Invalid tagged address: 10.0.0.1:port"
      ),
      (["services", "deregister"], "Nothing to deregister: pass -id, or files with service definitions"),
      (
        ["services", "deregister", "-id=web", "web.json"],
        "Files cannot be combined with -id: name the service one way"
      ),
      (
        ["connect", "envoy", "-bootstrap"],
        "No proxy selected: pass -sidecar-for, -proxy-id or -gateway"
      ),
      (["connect", "envoy", "-gateway=x"], "Unknown -gateway: choose mesh, ingress, terminating or api"),
      (
        ["connect", "envoy", "-mesh-gateway", "-gateway=mesh"],
        "-gateway replaces the deprecated -mesh-gateway: pass only -gateway"
      ),
      (
        ["connect", "envoy", "-proxy-id=a", "-expose-servers"],
        "-expose-servers needs -gateway=mesh"
      ),
      (["connect", "envoy", "-sidecar-for=web", "-node-name=n"], "'-node-name' requires '-proxy-id'"),
      (
        ["connect", "envoy", "-proxy-id=a", "-prometheus-cert-file=/x"],
        "The TLS flags for metrics are incomplete: pass -prometheus-cert-file, -prometheus-key-file, and -prometheus-ca-file or -prometheus-ca-path"
      ),
      (["connect", "redirect-traffic"], "==> -proxy-uid is required"),
      (
        ["connect", "redirect-traffic", "-proxy-uid=1234"],
        "==> The proxy's port is unknown: pass -proxy-id or -proxy-inbound-port"
      ),
      (
        ["connect", "redirect-traffic", "-proxy-uid=a b", "-proxy-inbound-port=1"], "==> Invalid -proxy-uid: a b"
      ),
      (["services", "export", "-consumer-peers=a"], "Missing the required -name flag"),
      (
        ["services", "export", "-name=web"], "Missing the required -consumer-peers or -consumer-partitions flag"
      ),
      (["troubleshoot", "proxy"], "Exactly one of -upstream-ip and -upstream-envoy-id is required"),
      (["troubleshoot", "ports", "-host=localhost", "-ports=80,x"], "Invalid port: x"),
    ])
  func refusals(words: [String], text: String) async {
    let absent = Loopback.address()
    let captured = CapturedConsole()
    let code = await CommandLineInterface.run(
      arguments: words, environment: Environment(["CONSUL_HTTP_ADDR": "\(absent):8500"]), console: captured.console)
    #expect(code == 1)
    #expect(captured.out.isEmpty)
    #expect(captured.err == text + "\n")
  }

  @Test(
    "Some refusals are followed by the command's help",
    arguments: [
      (["watch"], "Watch type must be specified"),
      (["event"], "Event name must be specified"),
      (["event", "-name=a", "one", "two"], "Too many command line arguments."),
      (["join"], "Missing address: pass the address of any member of the cluster"),
      (["force-leave", "a", "b"], "Expected one argument: the name of the failed node"),
    ])
  func refusalsWithHelp(words: [String], text: String) async {
    let captured = CapturedConsole()
    let code = await CommandLineInterface.run(
      arguments: words, environment: Environment([:]), console: captured.console)
    #expect(code == 1)
    #expect(captured.err.hasPrefix("\(text)\n\nUsage: consul \(words[0]) "))
  }

  @Test("A surplus argument of `leave` prints its help to standard output")
  func leaveExtra() async {
    let (code, out, err) = await runProgram("leave", "extra")
    #expect(code == 1)
    #expect(out.hasPrefix("Usage: consul leave [options]\n\n"))
    #expect(err == "Error found unexpected args: [extra]\n")
  }

  @Test("An unreachable agent is reported with the request")
  func noAgent() async {
    let absent = Loopback.address()
    let environment = ["CONSUL_HTTP_ADDR": "\(absent):8500"]
    let cause = "dial tcp \(absent):8500: connect: connection refused"
    for (words, text) in [
      (["kv", "get", "a"], #"Error querying Consul agent: Get "http://\#(absent):8500/v1/kv/a": "#),
      (["members"], #"Error retrieving members: Get "http://\#(absent):8500/v1/agent/members?segment=_all": "#),
      (["leave"], #"Error leaving: Put "http://\#(absent):8500/v1/agent/leave": "#),
      (["catalog", "services"], #"Error listing services: Get "http://\#(absent):8500/v1/catalog/services": "#),
      (["watch", "-type=nodes"], #"Error querying Consul agent: Get "http://\#(absent):8500/v1/agent/version": "#),
    ] {
      let captured = CapturedConsole()
      let code = await CommandLineInterface.run(
        arguments: words, environment: Environment(environment), console: captured.console)
      #expect(code == 1)
      #expect(captured.err.hasPrefix(text + cause + "\nNo agent answers at the address from CONSUL_HTTP_ADDR."))
    }
  }

  @Test("Invalid connection flags are rejected")
  func connectionFlags() async {
    for (flag, text) in [
      ("-http-addr=ftp://h:1", "Unknown protocol scheme: ftp"),
      ("-token-file=absent", "Error loading token file absent : open absent: no such file or directory"),
      ("-ca-file=absent", "Error loading CA File: open absent: no such file or directory"),
      ("-client-cert=absent", "both client cert and client key must be provided"),
    ] {
      #expect(await runProgram("kv", "get", flag, "a").err == "Error connecting to Consul agent: \(text)\n")
    }
  }

  @Test("The version is printed in Consul's format")
  func version() async {
    for words in [["version"], ["-v"], ["--version"], ["version", "-format=pretty"]] {
      let captured = CapturedConsole()
      let code = await CommandLineInterface.run(
        arguments: words, environment: Environment([:]), console: captured.console)
      #expect(code == 0)
      #expect(captured.out.hasPrefix("Consul v1.21."))
    }
    #expect(await runProgram("version", "-format=json").out.hasPrefix("{\n    \"Version\": \"1.21."))
  }

  @Test("Each generated key is different and has 32 bytes")
  func keygen() async {
    let first = await runProgram("keygen").out
    #expect(first != (await runProgram("keygen").out))
    #expect(first.utf8.count == 44 + 1)
  }

  @Test("A configuration is checked as a whole")
  func validate() async throws {
    let folder = "/tmp/proconsul-validate-\(getpid())"
    mkdir(folder, 0o755)
    defer {
      unlink(folder + "/good.hcl")
      unlink(folder + "/ignored.txt")
      rmdir(folder)
    }
    try write(
      "data_dir = \"data\"\nbind_addr = \"127.0.0.1\"\nservice {\n  name = \"web\"\n  port = 80\n}\n",
      to: folder + "/good.hcl")
    try write("nonsense =", to: folder + "/ignored.txt")
    let file = await runProgram("validate", folder + "/good.hcl")
    #expect(file.code == 0 && file.out == "Configuration is valid!\n" && file.err.isEmpty)
    let quiet = await runProgram("validate", "-quiet", folder)
    #expect(quiet.code == 0 && quiet.out.isEmpty && quiet.err.isEmpty)
    let directory = await runProgram("validate", folder)
    #expect(directory.code == 0)
    #expect(directory.err.hasPrefix("skipping file \(folder)/ignored.txt, "))
  }

  private func write(_ text: String, to path: String) throws {
    let file = try #require(fopen(path, "w"))
    fputs(text, file)
    fclose(file)
  }
}

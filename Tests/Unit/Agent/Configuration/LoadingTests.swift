import Model
import Testing

@testable import ProconsulAgentConfiguration

@Suite struct LoadingTests {
  @Test func laterSourcesTakePrecedenceListsAppendAndMapsMerge() throws {
    let files = [
      "d/10-base.hcl": """
      node_meta { a = "base" b = "base" }
      dns_config { node_ttl = "10s" service_ttl = { x = "1s" y = "2s" } }
      domain = "one" datacenter = "dc-base" recursors = ["192.0.2.1"]
      service { name = "from-base" port = 1 }
      """,
      "d/20-over.json": """
      {"node_meta": {"b": "over", "c": "over"}, "dns_config": {"node_ttl": "20s", "service_ttl": {"y": "3s", "z": "4s"}},
       "service": {"name": "from-over"}, "domain": "two"}
      """,
      "d/05-first.hcl": "dns_config { node_ttl = \"99s\" only_passing = true } service { name = \"from-first\" }",
      "d/sub/ignored.hcl": "domain = \"sub\"",
      "one.hcl": "domain = \"three\" node_meta { d = \"one\" }",
      "two.json": #"{"datacenter": "dc-two", "node_meta": {"d": "two"}, "services": [{"name": "from-two"}]}"#,
    ]
    var flags = AgentFlags()
    try flags.set([
      "-dev", "-config-dir=d", "-config-file=one.hcl", "-config-file=two.json", "-node-meta=flag:yes",
      "-recursor=192.0.2.2", "-hcl=domain = \"five\"", "-http-port=9500",
    ])
    let loaded = try ConfigurationLoader(flags: flags, host: .fake(files: files)).load().configuration
    #expect(loaded.datacenter == "dc-two")
    #expect(loaded.dns.domain == "five.")
    #expect(loaded.nodeMeta == ["a": "base", "b": "over", "c": "over", "d": "two", "flag": "yes"])
    #expect(loaded.dns.nodeTTL == .seconds(20))
    #expect(loaded.dns.onlyPassing)
    #expect(loaded.dns.serviceTTL == ["x": .seconds(1), "y": .seconds(3), "z": .seconds(4)])
    #expect(loaded.dns.recursors == ["192.0.2.1", "192.0.2.2"])
    #expect(loaded.ports.http == 9500)
    #expect(loaded.services.map(\.effectiveID).sorted() == ["from-base", "from-first", "from-over", "from-two"])
    #expect(loaded.sourcePaths == ["d", "one.hcl", "two.json"])
  }

  @Test func thousandsOfFilesKeepTheirServicesInOrder() throws {
    let numbers = (10_000..<13_000).map { String($0) }
    let files = numbers.map { number in
      ("d/\(number).json", #"{"service": {"name": "s\#(number)"}, "node_meta": {"last": "\#(number)"}}"#)
    }
    var flags = AgentFlags()
    flags.isDevelopment = true
    flags.configPaths = ["d"]
    let texts = Dictionary(uniqueKeysWithValues: files)
    var host = HostEnvironment.fake(files: texts)
    // The fake one looks through all files each time.
    host.kind = { path in texts[path] == nil ? .directory : .file }
    let loaded = try ConfigurationLoader(flags: flags, host: host).load().configuration
    #expect(loaded.services.map(\.name) == numbers.map { "s" + $0 })
    #expect(loaded.nodeMeta == ["last": "12999"])
  }

  @Test func onlyKnownFilesOfADirectoryAreRead() throws {
    var flags = AgentFlags()
    flags.configPaths = ["dir"]
    let files = [
      "dir/a.hcl": "data_dir = \"/tmp/x\" bind_addr = \"127.0.0.1\"", "dir/b.json": #"{"log_level": "debug"}"#,
      "dir/c.conf": "this is not read (((",
    ]
    let loaded = try ConfigurationLoader(flags: flags, host: .fake(files: files)).load()
    #expect(loaded.configuration.logging.level == "debug")
    #expect(
      loaded.warnings == [
        "skipping file dir/c.conf, which ends in neither .hcl nor .json: to load it, rename it or pass -config-format"
      ])
  }

  @Test(
    arguments: [
      ("noext", nil, "file noext ends in neither .hcl nor .json: rename it, or pass -config-format"),
      ("noext", "hcl", nil),
      ("noext", "json", "failed to parse noext: invalid character 'd' looking for beginning of value"),
      ("noext", "yaml", "unknown -config-format: choose hcl or json"),
      ("absent.hcl", nil, "config: Open failed on absent.hcl. open absent.hcl: no such file or directory"),
      ("broken.hcl", nil, "failed to parse broken.hcl: At 1:16: literal not terminated"),
      ("broken.json", nil, "failed to parse broken.json: unexpected end of JSON input"),
      ("blank.hcl", nil, "data_dir cannot be empty"),
      ("blank.json", nil, "data_dir cannot be empty"),
      ("unknown.hcl", nil, "failed to parse unknown.hcl: 1 error occurred:\n\t* invalid config key nonsense\n\n"),
    ] as [(String, String?, String?)])
  func errorsNameTheFile(path: String, format: String?, message: String?) {
    let files = [
      "noext": "data_dir = \"/tmp/x\" bind_addr = \"127.0.0.1\"", "broken.hcl": "datacenter = \"a\n",
      "broken.json": "{\"service\": ", "blank.hcl": "", "blank.json": "", "unknown.hcl": "nonsense = true",
    ]
    var flags = AgentFlags()
    flags.configPaths = [path]
    flags.configFormat = format
    do {
      _ = try ConfigurationLoader(flags: flags, host: .fake(files: files)).load()
      #expect(message == nil)
    } catch {
      #expect(error.description == message)
    }
  }

  @Test func filesOfThisHostAreRead() throws {
    #expect(HostEnvironment.thisHost.kind("/") == .directory)
    #expect(HostEnvironment.thisHost.kind("/no/such/path") == .missing)
    #expect(!HostEnvironment.thisHost.hostName().isEmpty)
    #expect(try HostEnvironment.thisHost.list("/proc").contains("self"))
    #expect(!(try HostEnvironment.thisHost.read("/proc/self/cmdline").isEmpty))
    #expect(HostEnvironment.thisHost.interfaces().contains { $0.address.isLoopback })
    let error = #expect(throws: ConfigurationError.self) { try HostEnvironment.thisHost.read("/no/such/path") }
    #expect(
      error?.description == "config: Open failed on /no/such/path. open /no/such/path: no such file or directory")
  }

  @Test func serviceDefinitionsOfFilesAreReadForTheCommandLine() throws {
    let files = [
      "api.hcl": "services {\n name = \"a\"\n connect { sidecar_service {} }\n}\nservices { name = \"b\" }",
      "naked.json": #"{"name": "web", "port": 80, "connect": {"sidecar_service": {}}}"#,
      "nameless.json": #"{"port": 80}"#,
    ]
    let host = HostEnvironment.fake(files: files)
    #expect(try ConfigurationLoader.services(in: ["api.hcl"], host: host).map(\.definition.name) == ["a", "b"])
    #expect(try ConfigurationLoader.services(in: ["naked.json"], host: host).map(\.definition.port) == [80])
    let error = #expect(throws: ConfigurationError.self) {
      try ConfigurationLoader.services(in: ["nameless.json"], host: host)
    }
    #expect(
      error?.description
        == "failed to parse nameless.json: 1 error occurred:\n\t* invalid config key port; did you mean \"ports\"?\n\n")
  }
}

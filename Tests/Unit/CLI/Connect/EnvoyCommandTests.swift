import Glibc
import Model
import ProconsulAgent
import ProconsulTestIsolation
import Testing

@testable import ProconsulCLI

/// `consul connect envoy` as a whole, with an agent that has one sidecar.
@Suite(.exclusive) struct EnvoyCommandTests {
  /// A server with the sidecar of `web`, in the answers of Consul 1.21.4.
  private static func agent() throws -> AnsweringServer {
    let sidecar =
      #"{"Kind": "connect-proxy", "ID": "web-sidecar-proxy", "Service": "web-sidecar-proxy", "Tags": [], "Meta": {}, "#
      + #""Port": 21000, "Address": "", "Weights": {"Passing": 1, "Warning": 1}, "EnableTagOverride": false, "#
      + #""Proxy": {"DestinationServiceName": "web", "DestinationServiceID": "web", "LocalServicePort": 8080, "#
      + #""MeshGateway": {}, "Expose": {}}, "Datacenter": "dc1"}"#
    return try AnsweringServer { path in
      if path.hasPrefix("/v1/agent/services?filter=") { return "{\"web-sidecar-proxy\": \(sidecar)}" }
      return switch path {
      case "/v1/agent/service/web-sidecar-proxy": sidecar
      case "/v1/agent/self":
        #"{"Config": {"Datacenter": "dc1"}, "xDS": {"SupportedProxies": {"envoy": ["1.34.1", "1.31.8"]}, "#
          + #""Port": 8503, "Ports": {"Plaintext": 8502, "TLS": 8503}}}"#
      default: nil
      }
    }
  }

  @Test("The sidecar of a service is found, and its configuration printed")
  func bootstrap() async throws {
    let agent = try Self.agent()
    defer { agent.close() }
    let recorded = try Dynamic(json: Array(recordedBootstrap.utf8))
    for words in ["-sidecar-for web", "-proxy-id web-sidecar-proxy", "-sidecar-for web -no-central-config"] {
      let (out, err) = try await runBinary("connect envoy \(words) -bootstrap", agent: agent.address)
      #expect(err.contains("trusted_ca is empty"))
      #expect(try Dynamic(json: Array(out.utf8)) == recorded, "\(words)")
    }
  }

  @Test("Envoy takes the place of the command, with its configuration in a file without a name and no signal blocked")
  func start() async throws {
    let agent = try Self.agent()
    defer { agent.close() }
    let path = "/tmp/proconsul-envoy-\(getpid())"
    // Written by another process: nobody may have it open for writing when it is started.
    let script = """
      #!/bin/sh
      if [ "$1" = --version ]; then echo "envoy  version: abc/1.40.0/Clean/RELEASE/BoringSSL"; exit; fi
      cat "$2"
      echo
      shift 2
      echo "$@"
      grep SigBlk /proc/self/status
      """
    let writer = ChildProcess(words: ["cat > \(path) && chmod 755 \(path)"], shell: "/bin/sh")
    #expect(await writer.run(input: .bytes(Array(script.utf8))) == .exited(0))
    defer { unlink(path) }
    let (out, _) = try await runBinary(
      "connect envoy -sidecar-for web -grpc-addr \(Loopback.address()):8502 -envoy-binary \(path) -- -l debug",
      agent: agent.address)
    let lines = out.split(separator: "\n").map(String.init)
    try #require(lines.count == 3, "\(out)")
    let configuration = try Dynamic(json: Array(lines[0].utf8))
    #expect(configuration["node"]?["id"] == "web-sidecar-proxy")
    #expect(lines[1] == "--disable-hot-restart --drain-strategy immediate -l debug")
    #expect(lines[2].hasSuffix("\t0000000000000000"))
  }

  /// What the command prints for a program that claims to be this release of Envoy.
  private func start(
    _ version: String, _ flags: String, agent: AnsweringServer
  ) async throws -> (out: String, err: String) {
    let path = "/tmp/proconsul-envoy-\(getpid())-\(version)"
    let script = """
      #!/bin/sh
      if [ "$1" = --version ]; then echo "envoy  version: abc/\(version)/Clean/RELEASE/BoringSSL"; exit; fi
      echo started
      """
    let writer = ChildProcess(words: ["cat > \(path) && chmod 755 \(path)"], shell: "/bin/sh")
    #expect(await writer.run(input: .bytes(Array(script.utf8))) == .exited(0))
    defer { unlink(path) }
    let (out, err) = try await runBinary(
      "connect envoy -sidecar-for web -grpc-addr \(Loopback.address()):8502 -envoy-binary \(path)\(flags)",
      agent: agent.address)
    return (out, err)
  }

  @Test("An untested Envoy starts with a warning, and only one before the oldest series is refused")
  func versions() async throws {
    let agent = try Self.agent()
    defer { agent.close() }
    for version in SupportedEnvoys.tested {
      let (out, err) = try await start(version, "", agent: agent)
      #expect(out == "started\n" && !err.contains("Warning"), "\(version): \(err)")
    }
    for version in ["1.31.0", "1.34.1", "2.0.0"] {
      let (out, err) = try await start(version, "", agent: agent)
      #expect(out == "started\n" && err.contains(", not with \(version)."), "\(version): \(err)")
    }
    let refused = try await start("1.30.9", "", agent: agent)
    #expect(refused.out.isEmpty && refused.err.contains("Envoy 1.30.9 is older than 1.31.8"), "\(refused)")
    let forced = try await start("1.30.9", " -ignore-envoy-compatibility", agent: agent)
    #expect(forced.out == "started\n" && !forced.err.contains("Warning"), "\(forced)")
  }

  @Test("A gateway registers itself with a check of its own")
  func gateways() throws {
    var mesh = GatewayRegistration(kind: ServiceKind.meshGateway, registers: true)
    mesh.address = HostPort("10.0.0.7", 8443)
    mesh.outerAddress = HostPort("198.51.100.7", 443)
    mesh.bindings = ["public": HostPort("0.0.0.0", 8443)]
    mesh.exposesServers = true
    #expect(
      mesh.definition(id: "")
        == [
          "Kind": "mesh-gateway", "ID": "mesh-gateway", "Name": "mesh-gateway", "Port": 8443, "Address": "10.0.0.7",
          "TaggedAddresses": [
            "lan": ["Address": "10.0.0.7", "Port": 8443], "wan": ["Address": "198.51.100.7", "Port": 443],
          ],
          "Meta": ["consul-wan-federation": "1"],
          "Proxy": [
            "Config": [
              "envoy_gateway_no_default_bind": true,
              "envoy_gateway_bind_addresses": ["public": ["address": "0.0.0.0", "port": 8443]],
            ]
          ],
          "Check": [
            "Name": "Mesh Gateway Listening", "Interval": "1s", "DeregisterCriticalServiceAfter": "6h",
            "TCP": "10.0.0.7:8443",
          ],
        ])
    #expect(mesh.readiness == nil)
    var ingress = GatewayRegistration(kind: ServiceKind.ingressGateway, registers: true)
    ingress.name = "edge"
    #expect(ingress.definition(id: "edge-1")["ID"] == "edge-1")
    #expect(ingress.definition(id: "")["Check"]?["HTTP"] == "http://127.0.0.1:8443/ready")
    #expect(ingress.readiness == HostPort("127.0.0.1", 8443))
  }

  @Test("Addresses with a port are read in all their forms")
  func places() {
    #expect(HostPort("10.0.0.1:80") == HostPort("10.0.0.1", 80))
    #expect(HostPort("[2001:db8::1]:80") == HostPort("2001:db8::1", 80))
    #expect(HostPort("[2001:db8::1]:80")?.description == "[2001:db8::1]:80")
    #expect(HostPort("2001:db8::1", defaultPort: 443) == HostPort("2001:db8::1", 443))
    #expect(HostPort(":80") == HostPort("", 80))
    for text in ["10.0.0.1", "10.0.0.1:", "10.0.0.1:x", "10.0.0.1:-1", "[::1]80"] {
      #expect(HostPort(text) == nil, "\(text)")
    }
  }
}

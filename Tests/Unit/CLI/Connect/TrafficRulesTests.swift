import Basics
import Model
import ProconsulTestIsolation
import Testing

@testable import ProconsulCLI

@Suite(.exclusive) struct TrafficRulesTests {
  private static var rules: TrafficRules {
    var rules = TrafficRules(proxyUser: "1234", inboundPort: 20000)
    rules.excludedInboundPorts = [22, 9102]
    rules.excludedOutboundPorts = [25]
    rules.excludedNetworks = ["10.0.0.0/8", "2001:db8::/32"].compactMap { CIDR($0) }
    rules.excludedUsers = ["nobody"]
    rules.resolver = HostPort("127.0.0.1", 8600)
    return rules
  }

  @Test("The rules of a host are one script that replaces earlier ones")
  func script() {
    #expect(
      Self.rules.script == """
        table ip consul_redirect_traffic {}
        delete table ip consul_redirect_traffic
        table ip6 consul_redirect_traffic {}
        delete table ip6 consul_redirect_traffic
        table ip consul_redirect_traffic {
          chain inbound {
            type nat hook prerouting priority dstnat; policy accept;
            tcp dport { 22, 9102 } return
            meta l4proto tcp redirect to :20000
          }
          chain outbound {
            type nat hook output priority -100; policy accept;
            ip daddr 127.0.0.1 udp dport 53 dnat to 127.0.0.1:8600
            ip daddr 127.0.0.1 tcp dport 53 dnat to 127.0.0.1:8600
            meta skuid { 1234, "nobody" } return
            ip daddr 127.0.0.0/8 return
            ip daddr 10.0.0.0/8 return
            tcp dport { 25 } return
            meta l4proto tcp redirect to :15001
          }
        }
        table ip6 consul_redirect_traffic {
          chain inbound {
            type nat hook prerouting priority dstnat; policy accept;
            tcp dport { 22, 9102 } return
            meta l4proto tcp redirect to :20000
          }
          chain outbound {
            type nat hook output priority -100; policy accept;
            meta skuid { 1234, "nobody" } return
            ip6 daddr ::1 return
            ip6 daddr 2001:db8::/32 return
            tcp dport { 25 } return
            meta l4proto tcp redirect to :15001
          }
        }

        """)
  }

  @Test("If all DNS queries are redirected, those of excluded users are not")
  func allQueries() {
    var rules = Self.rules
    rules.redirectsAllQueries = true
    #expect(rules.script.contains("\"nobody\" } return\n    udp dport 53 dnat to 127.0.0.1:8600\n"))
  }

  @Test("A proxy's registration names its ports, and what stays reachable without it")
  func registration() throws {
    let service = try NodeService(
      json: Array(
        #"""
        {"ID": "web-sidecar-proxy", "Port": 21000, "Proxy": {
          "DestinationServiceID": "web", "TransparentProxy": {"OutboundListenerPort": 15002},
          "Config": {"bind_port": 21001, "envoy_prometheus_bind_addr": "0.0.0.0:9102"},
          "Expose": {"Checks": true, "Paths": [{"ListenerPort": 21500, "Path": "/health", "LocalPathPort": 8080}]}}}
        """#.utf8))
    var rules = TrafficRules(proxyUser: "1234", inboundPort: 0)
    let checks: Dynamic = [["ServiceID": "web", "ExposedPort": 21501], ["ServiceID": "db", "ExposedPort": 21502]]
    rules.follow(service, checks: try .init(from: checks, DecodingContext(.api)))
    #expect(rules.inboundPort == 21001)
    #expect(rules.outboundPort == 15002)
    #expect(rules.excludedInboundPorts == [21500, 9102, 21501])
  }

  /// Only ever in a network namespace of its own, which ends with the shell.
  private static func inNamespace(_ commands: String, input: String = "") async -> ChildProcess.Outcome {
    await ChildProcess(words: ["unshare", "--net", "sh", "-c", commands], shell: nil)
      .run(input: .bytes(Array(input.utf8)))
  }

  @Test(
    "nftables takes the script, also again, and its removal",
    .enabled("needs nftables and permission to create network namespaces") {
      await inNamespace("nft list tables") == .exited(0)
    })
  func kernel() async {
    let commands = """
      script=$(cat)
      printf '%s\\n' "$script" | nft -f - || exit 2
      printf '%s\\n' "$script" | nft -f - || exit 3
      test "$(nft list chains | grep -c 'chain ')" = 4 || exit 4
      """
    #expect(await Self.inNamespace(commands, input: Self.rules.script) == .exited(0))
    let removal = Self.rules.script + TrafficRules.removal + TrafficRules.removal
    #expect(await Self.inNamespace("nft -f - && test -z \"$(nft list tables)\"", input: removal) == .exited(0))
  }
}

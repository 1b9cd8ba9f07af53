import Model
import ProconsulProxySpec
import Testing

@testable import ProconsulXDS

@Suite struct GatewayMessageTests {
  private let domain = "default.dc1.internal.mesh.consul"

  private func gateway(_ kind: String, _ listeners: String...) throws -> ProxySnapshot {
    var snapshot = ProxySnapshot.sidecar
    snapshot.kind = kind
    snapshot.listeners = try listeners.map { try ProxyListener(json: $0.utf8) }
    return snapshot
  }

  /// A listener for requests from outside the mesh.
  private func http(_ port: Int, _ label: String, _ tls: String, _ more: String = "") -> String {
    """
    {"Name": "http", "Address": "0.0.0.0", "Port": \(port), "Direction": "outbound"\(more), "Chains": [
      {"Label": "ingress_upstream_\(label)", "TLS": \(tls), "HTTP": {"Protocol": "http", "RouteTable": "\(port)"}}]}
    """
  }

  @Test func connectionsThatPassAMeshGateway() throws {
    try expectRecorded(
      "gateway/mesh-xds 5",
      gateway(
        ServiceKind.meshGateway,
        """
        {"Name": "wan", "Address": "198.51.100.7", "Port": 443, "ReadsServerName": true, "Chains": [
          {"Label": "mesh_gateway_local.wan", "GoesByServerName": true}]}
        """))
  }

  @Test func certificatesForCallersOutsideTheMesh() throws {
    try expectRecorded(
      "gateway/ingress-xds 9",
      gateway(
        ServiceKind.ingressGateway,
        http(
          9080, "9080",
          """
          {"Versions": {"TLSMinVersion": "TLSv1_2", "CipherSuites": ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"]}}
          """)))
    try expectRecorded(
      "gateway/ingress-xds 11",
      gateway(
        ServiceKind.ingressGateway,
        http(9080, "9080", #"{"Secret": {"ClusterName": "sds", "CertResource": "res"}}"#)))

    var snapshot = try gateway(
      ServiceKind.apiGateway,
      http(
        8443, "fsc", #"{"Versions": {"TLSMinVersion": "TLSv1_2"}, "Certificates": ["fsc"]}"#,
        #", "ReadsServerName": true"#))
    snapshot.certificates = [
      try ProxyCertificate(
        json: #"{"Name": "fsc", "CertificateFile": "/etc/c.pem", "PrivateKeyFile": "/etc/k.pem"}"#.utf8)
    ]
    try expectRecorded("gateway/api-xds 13", snapshot)

    snapshot = try gateway(
      ServiceKind.apiGateway,
      http(
        8443, "cert", #"{"Versions": {"TLSMinVersion": "TLSv1_2"}, "Certificates": ["cert"]}"#,
        #", "ReadsServerName": true"#))
    var certificate = ProxyCertificate()
    certificate.name = "cert"
    certificate.certificate = snapshot.identity.certificate
    certificate.privateKey = snapshot.identity.privateKey
    snapshot.certificates = [certificate]
    try expectRecorded("gateway/api-inline-certificate 12", snapshot)
  }

  @Test func aTerminatingGatewayLetsCallersInByService() throws {
    func chain(_ service: String, _ handling: String, _ intentions: [String] = []) throws -> ListenerChain {
      var chain = try ListenerChain(json: "{\(handling)}".utf8)
      chain.match.serverNames = ["\(service).\(domain)"]
      chain.label = "upstream.\(service.split(separator: ".").last ?? "").default.default.dc1"
      chain.tls = ListenerTLS()
      chain.tls?.requiresCaller = true
      chain.callers = try CallerPolicy(allowsByDefault: true, intentions)
      return chain
    }
    let denial = #"{"SourceName": "web", "Action": "deny"}"#
    let billing = "billing.\(domain)"
    var snapshot = try gateway(
      ServiceKind.terminatingGateway,
      #"{"Name": "default", "Address": "0.0.0.0", "Port": 8443, "Direction": "inbound", "ReadsServerName": true}"#)
    snapshot.listeners[0].chains = [
      try chain("billing", #""HTTP": {"Protocol": "http", "RouteTable": "\#(billing)", "TellsCaller": true}"#),
      try chain("mail", #""Cluster": "mail.\#(domain)""#, [denial]),
      try chain("one.mail", #""Cluster": "one.mail.\#(domain)""#, [denial]),
      try ListenerChain(json: #"{"Label": "terminating_gateway.default", "GoesByServerName": true}"#.utf8),
    ]
    snapshot.routeTables = [
      try RouteTable(json: routes(billing, to: billing, #", "RewritesHost": true"#).utf8)
    ]
    try expectRecorded("gateway/terminating-xds 8", snapshot)
  }
}

import Model
import ProconsulMeshRules
import Testing

@Suite struct MeshDefaultsRulesTests {
  static let refused: [Refusal] = [
    Refusal(
      #"{"Kind": "mesh", "Name": "other", "TransparentProxy": {"MeshDestinationsOnly": true}}"#,
      "1 error occurred:\n\t* invalid config key \"Name\"\n\n"),
    Refusal(
      #"{"Kind": "mesh", "TLS": {"Incoming": {"TLSMinVersion": "TLSv2"}}}"#,
      "TLS.incoming: unknown TLS version TLSv2; use one of TLS_AUTO, TLSv1_0, TLSv1_1, TLSv1_2, TLSv1_3"),
    Refusal(
      #"{"Kind": "mesh", "TLS": {"Incoming": {"TLSMinVersion": "TLSv1_3", "TLSMaxVersion": "TLSv1_2"}}}"#,
      "TLS.incoming: no TLS version fits: the maximum TLSv1_2 is below the minimum TLSv1_3; swap or change them"),
    Refusal(
      #"""
      {"Kind": "mesh", "TLS": {"Outgoing": {"TLSMinVersion": "TLSv1_3", "CipherSuites": [
      "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"]}}}
      """#,
      "TLS.outgoing: CipherSuites have no effect from TLSv1_3 on; remove them, or lower the minimum version"),
    Refusal(
      #"{"Kind": "mesh", "TLS": {"Outgoing": {"CipherSuites": ["ROT13"]}}}"#,
      "TLS.outgoing: Envoy does not support the cipher suite ROT13; use one such as "
        + "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"),
    Refusal(
      #"{"Kind": "mesh", "HTTP": {"Incoming": {"RequestNormalization": {"PathWithEscapedSlashesAction": "EAT"}}}}"#,
      "unknown RequestNormalization.PathWithEscapedSlashesAction EAT; use one of "
        + "IMPLEMENTATION_SPECIFIC_DEFAULT, KEEP_UNCHANGED, REJECT_REQUEST, UNESCAPE_AND_REDIRECT, "
        + "UNESCAPE_AND_FORWARD"),
    Refusal(
      #"{"Kind": "mesh", "HTTP": {"Incoming": {"RequestNormalization": {"HeadersWithUnderscoresAction": "EAT"}}}}"#,
      "unknown RequestNormalization.HeadersWithUnderscoresAction EAT; use one of ALLOW, REJECT_REQUEST, "
        + "DROP_HEADER"),
  ]

  @Test("invalid entries are rejected with the reason", arguments: refused)
  func refuses(_ row: Refusal) { #expect(preparation(of: row.body) == row.text) }

  static let normalized: [Normalization] = [
    Normalization(
      #"{"Kind": "mesh"}"#,
      #"{"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": false}}"#),
    Normalization(
      #"""
      {"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": true},
      "AllowEnablingPermissiveMutualTLS": true, "ValidateClusters": true, "TLS": {"Incoming": {
      "TLSMinVersion": "TLSv1_2", "TLSMaxVersion": "TLSv1_3", "CipherSuites": [
      "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"]}, "Outgoing": {"TLSMinVersion": "TLSv1_2"}}, "HTTP": {
      "SanitizeXForwardedClientCert": true, "Incoming": {"RequestNormalization": {
      "InsecureDisablePathNormalization": true, "MergeSlashes": true,
      "PathWithEscapedSlashesAction": "REJECT_REQUEST", "HeadersWithUnderscoresAction": "DROP_HEADER"}}},
      "Peering": {"PeerThroughMeshGateways": true}, "Meta": {"a": "b"}}
      """#,
      #"""
      {"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": true},
      "AllowEnablingPermissiveMutualTLS": true, "ValidateClusters": true, "TLS": {"Incoming": {
      "TLSMinVersion": "TLSv1_2", "TLSMaxVersion": "TLSv1_3", "CipherSuites": [
      "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"]}, "Outgoing": {"TLSMinVersion": "TLSv1_2"}}, "HTTP": {
      "SanitizeXForwardedClientCert": true, "Incoming": {"RequestNormalization": {
      "InsecureDisablePathNormalization": true, "MergeSlashes": true,
      "PathWithEscapedSlashesAction": "REJECT_REQUEST", "HeadersWithUnderscoresAction": "DROP_HEADER"}}},
      "Peering": {"PeerThroughMeshGateways": true}, "Meta": {"a": "b"}}
      """#),
  ]

  @Test("entries are normalised, with defaults", arguments: normalized)
  func normalizes(_ row: Normalization) throws {
    #expect(try stored(row.body) == compact(row.stored))
  }
}

import Model
import ProconsulMeshRules
import Testing

@Suite struct EnvoyExtensionRulesTests {
  /// An extension and its error.
  static let refused: [Refusal] = [
    Refusal(#"{"Arguments": {}}"#, ": Name is required"),
    Refusal(
      #"{"Name": "no/such"}"#,
      "[no/such]: unknown extension; use one of builtin/aws/lambda, builtin/ext-authz, "
        + "builtin/fault-injection, "
        + "builtin/http/localratelimit, builtin/lua, builtin/otel-access-logging, builtin/property-override, "
        + "builtin/wasm"),
    Refusal(
      #"{"Name": "builtin/lua", "Arguments": {"ProxyType": "connect-proxy"}}"#,
      "[builtin/lua]: 2 errors occurred:\n\t* Script is missing; set it to the Lua source\n\t* unknown "
        + "Listener \"\"; use inbound or outbound\n\n"),
    Refusal(
      #"{"Name": "builtin/wasm", "Required": true, "Arguments": {"PluginConfig": {}}}"#,
      "[builtin/wasm]: 5 errors occurred:\n\t* unknown Protocol \"\"; use tcp or http\n\t* unknown "
        + "ListenerType \"\"; use inbound or outbound\n\t* VmConfig.Code needs a single source; set either Local "
        + "or Remote\n\t* the plugin cannot be downloaded; set Remote.HttpURI.Service and "
        + "Remote.HttpURI.URI\n\t* a downloaded plugin must be verified; set Remote.SHA256\n\n"),
    Refusal(
      #"""
      {"Name": "builtin/property-override", "Arguments": {"ProxyType": "connect-proxy", "Patches":
      [{"ResourceFilter": {"ResourceType": "cluster", "TrafficDirection": "outbound"}, "Op": "add",
      "Path": "/outlier_detection/max_ejection_time", "Value": "120s"}]}}
      """#,
      "[builtin/property-override]: 1 error occurred:\n\t* invalid Patches[0]: Path names a duration, and "
        + "patches cannot set durations\n\n"),
    Refusal(
      #"{"Name": "builtin/property-override", "Arguments": {"Patches": []}}"#,
      "[builtin/property-override]: 1 error occurred:\n\t* Patches is empty; add a patch, or remove the "
        + "extension\n\n"),
    Refusal(
      #"{"Name": "builtin/ext-authz", "Arguments": {"Config": {"HttpService": {"Target": {"URI": "10.0.0.1:80"}}}}}"#,
      "[builtin/ext-authz]: 1 error occurred:\n\t* Target.URI \"10.0.0.1:80\" is not on the proxy's host; "
        + "use localhost, 127.0.0.1 or ::1, or set Target.Service\n\n"),
    Refusal(
      #"{"Name": "builtin/aws/lambda"}"#,
      "[builtin/aws/lambda]: 1 error occurred:\n\t* ARN is missing; set the ARN of the function to call\n\n"),
  ]

  @Test("incomplete extensions are rejected", arguments: refused)
  func refuses(_ row: Refusal) {
    let body = #"{"Kind": "service-defaults", "Name": "web", "EnvoyExtensions": [\#(row.body)]}"#
    #expect(preparation(of: body) == "1 error occurred:\n\t* invalid EnvoyExtensions[0]\(row.text)\n\n")
  }

  static let accepted = [
    #"{"Name": "builtin/lua", "Arguments": {"ProxyType": "connect-proxy", "Listener": "inbound", "Script": "return"}}"#,
    #"{"Name": "builtin/lua", "Arguments": {"proxy_type": "connect-proxy", "listener": "inbound", "script": "return"}}"#,
    #"{"Name": "builtin/aws/lambda", "Arguments": {"ARN": "arn:aws:lambda:us-west-2:111111111111:function:f"}}"#,
    #"""
    {"Name": "builtin/otel-access-logging", "Arguments": {"Config": {"GrpcService": {"Target":
    {"URI": "127.0.0.1:4317"}}}}}
    """#,
    #"""
    {"Name": "builtin/ext-authz", "Arguments": {"Config": {"GrpcService": {"Target": {"Service": {"Name": "authz"}}}}}}
    """#,
    #"""
    {"Name": "builtin/wasm", "Arguments": {"Protocol": "http", "ListenerType": "inbound", "PluginConfig":
    {"VmConfig": {"Code": {"Local": {"Filename": "/opt/p.wasm"}}}}}}
    """#,
    #"""
    {"Name": "builtin/property-override", "Arguments": {"ProxyType": "connect-proxy", "Patches":
    [{"ResourceFilter": {"ResourceType": "cluster", "TrafficDirection": "outbound"}, "Op": "add",
    "Path": "/respect_dns_ttl", "Value": true}]}}
    """#,
  ]

  @Test("complete extensions are accepted", arguments: accepted)
  func accepts(_ text: String) {
    let body = #"{"Kind": "proxy-defaults", "Name": "global", "EnvoyExtensions": [\#(text)]}"#
    #expect(preparation(of: body) == nil)
  }
}

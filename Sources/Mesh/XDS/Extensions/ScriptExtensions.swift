import Model
import ProconsulMeshRules

extension ExtensionRun {
  /// `builtin/lua`: a script that sees requests and responses.
  mutating func runScript() throws(ExtensionError) {
    let filter = Dynamic.part(
      "envoy.filters.http.lua", "filters.http.lua.v3.Lua",
      ["defaultSourceCode": ["inlineString": .string(arguments["Script"])]])
    try changeChains(arguments["Listener"]) { (chain) throws(ExtensionError) in
      if chain.isHTTP { try chain.insert(filter) }
    }
  }

  /// `builtin/wasm`: a WebAssembly plugin, on the chains with its protocol.
  mutating func runPlugin() throws(ExtensionError) {
    let isHTTP = arguments["Protocol"] == "http"
    let plugin = arguments.at("PluginConfig")
    let capabilities = plugin.at("CapabilityRestrictionConfiguration").value("AllowedCapabilities")?.object
    let settings = Dynamic.message([
      "name": .text(plugin["Name"]),
      "rootId": .text(plugin["RootID"]),
      "vmConfig": try machine(plugin.at("VmConfig")),
      "configuration": Self.packed(plugin["Configuration"]),
      "failOpen": .flag(!isRequired),
      // Only the keys of the capability map matter.
      "capabilityRestrictionConfig": capabilities.map { names in
        ["allowedCapabilities": .object(DynamicObject(names.map { ($0.key, [:]) }))]
      },
    ])
    let side = isHTTP ? "http" : "network"
    let filter = Dynamic.part("envoy.filters.\(side).wasm", "filters.\(side).wasm.v3.Wasm", ["config": settings])
    try changeChains(arguments["ListenerType"]) { (chain) throws(ExtensionError) in
      if chain.isHTTP == isHTTP { try chain.insert(filter) }
    }
  }

  private func machine(_ machine: ExtensionArguments) throws(ExtensionError) -> Dynamic {
    let runtime = machine["Runtime"]
    let code = machine.at("Code")
    let variables = machine.at("EnvironmentVariables")
    return .message([
      "vmId": .text(machine["VmID"]),
      "runtime": .string("envoy.wasm.runtime." + (runtime.isEmpty ? "v8" : runtime)),
      "code": code.at("Remote").isEmpty
        ? ["local": ["filename": .string(code.at("Local")["Filename"])]]
        : ["remote": try download(code.at("Remote"))],
      "configuration": Self.packed(machine["Configuration"]),
      "environmentVariables": variables.isEmpty
        ? nil
        : .message([
          "hostEnvKeys": variables.value("HostEnvKeys"), "keyValues": variables.value("KeyValues"),
        ]),
    ])
  }

  private func download(_ remote: ExtensionArguments) throws(ExtensionError) -> Dynamic {
    let place = remote.at("HttpURI")
    return .message([
      "httpUri": [
        "uri": .string(place["URI"]),
        "cluster": .string(try cluster(of: place.at("Service").service(from: scope))),
        "timeout": try .time(place["Timeout"], default: "1s"),
      ],
      "sha256": .string(remote["SHA256"]),
      "retryPolicy": try .retries(remote.at("RetryPolicy")),
    ])
  }

  /// A string wrapped in an `Any`, as plugins expect it.
  private static func packed(_ text: String) -> Dynamic? {
    text.isEmpty ? nil : ["@type": "type.googleapis.com/google.protobuf.StringValue", "value": .string(text)]
  }
}

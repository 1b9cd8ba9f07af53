import Model
import ProconsulEnvoyMessages
import ProconsulMeshRules

extension ExtensionRun {
  /// `builtin/property-override`: sets or removes individual fields.
  mutating func overrideProperties() throws(ExtensionError) {
    for patch in arguments.list("Patches") {
      let property = try Property(patch)
      if property.type == .endpoints {
        remarks.append("\(patch["Path"]) is not patched: all proxies that call a service share its endpoints")
      }
      for index in messages.indices where concerns(patch.at("ResourceFilter"), messages[index]) {
        if messages[index].type == property.type {
          try property.set(in: &messages[index].message)
        } else if property.type == .routes, messages[index].type == .listener {
          try messages[index].changeChains { (chain) throws(ExtensionError) in
            guard var routes = chain.forwarding["routeConfig"], routes != .null else { return }
            try property.set(in: &routes)
            chain.forwarding.set("routeConfig", routes)
          }
        }
      }
    }
  }

  private func concerns(_ filter: ExtensionArguments, _ message: EnvoyMessage) -> Bool {
    let side = filter["TrafficDirection"]
    guard isOn(side, message) else { return false }
    let services = filter.list("Services").map { $0.service(from: scope) }
    if side == "outbound", !services.isEmpty { return services.contains(message.upstream) }
    // A passthrough cluster is not an upstream.
    return side != "outbound" || message.type != .cluster || !message.upstream.isEmpty
  }
}

/// A field of a resource and its new value.
private struct Property {
  let type: EnvoyResourceType
  private let path: [Substring]
  /// Nil removes the field.
  private let value: Dynamic?

  init(_ patch: ExtensionArguments) throws(ExtensionError) {
    type =
      switch patch.at("ResourceFilter")["ResourceType"] {
      case "cluster": .cluster
      case "cluster-load-assignment": .endpoints
      case "listener": .listener
      case "route": .routes
      case let other: throw ExtensionError("unknown ResourceType \(other.goQuoted)")
      }
    path = patch["Path"].split(separator: "/")
    value = patch["Op"] == "remove" ? nil : patch.value("Value")
    if path.isEmpty { throw ExtensionError("Path names no field") }
    // Validate the patch even if it matches no resource.
    var nothing: Dynamic = [:]
    try set(in: &nothing)
  }

  func set(in message: inout Dynamic) throws(ExtensionError) {
    guard let type = EnvoyMessages.type(type.rawValue) else { return }
    try set(path[...], in: &message, type)
  }

  private func set(
    _ path: ArraySlice<Substring>, in message: inout Dynamic, _ type: EnvoyMessageType
  ) throws(ExtensionError) {
    guard let name = path.first, let field = type.field(String(name)) else {
      let names = type.fields.prefix(10).map(\.name).joined(separator: ", ")
      throw ExtensionError(
        "\(type.name) has no field \(path.first ?? ""); its fields are \(names)\(type.fields.count > 10 ? ", …" : "")")
    }
    let rest = path.dropFirst()
    let present = message[field.name].flatMap { $0 == .null ? nil : $0 }
    if rest.isEmpty {
      let new = try value.flatMap { (value) throws(ExtensionError) in try checked(value, field, type) }
      message.set(field.name, new)
    } else {
      guard field.shape == .single, case .message(let inner) = field.kind,
        !inner.name.hasPrefix("google.protobuf.")
      else {
        throw ExtensionError("\(field.name) of \(type.name) has no fields that a patch can set")
      }
      var part = present ?? [:]
      try set(rest, in: &part, inner)
      // Removing a nested field must not create its parent.
      if present != nil || value != nil { message.set(field.name, part) }
    }
    guard let group = field.group, message[field.name] != nil else { return }
    for other in type.fields where other.group == group && other.name != field.name { message.set(other.name, nil) }
  }

  /// The value in canonical form, so that later patches find its fields.
  private func checked(
    _ value: Dynamic, _ field: EnvoyField, _ type: EnvoyMessageType
  ) throws(ExtensionError) -> Dynamic? {
    do {
      let alone: Dynamic = .object(DynamicObject([(field.name, value)]))
      return try EnvoyMessages.decode(EnvoyMessages.encode(alone, as: type.name), as: type.name)[field.name]
    } catch {
      throw ExtensionError("\(error)")
    }
  }
}

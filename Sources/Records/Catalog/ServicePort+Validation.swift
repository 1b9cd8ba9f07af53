extension NodeService {
  /// The rules for named ports that this instance violates.
  var portProblems: [String] {
    if ports.isEmpty { return [] }
    if kind != ServiceKind.typical {
      return ["a \(kind) listens on one port; set Port instead of Ports"]
    }
    var problems = ports.problems(in: "Ports")
    if port != 0 { problems.append("both Port and Ports are set; remove Port, and list it in Ports") }
    if !socketPath.isEmpty { problems.append("both SocketPath and Ports are set; keep one") }
    if connect.value.native { problems += ports.meshProblems(in: "Ports") }
    return problems
  }
}

extension ConnectProxyConfig {
  /// The rules for named ports that the settings of a sidecar violate.
  var portProblems: [String] {
    if localServicePorts.isEmpty { return [] }
    let field = "Proxy.LocalServicePorts"
    var problems = localServicePorts.problems(in: field) + localServicePorts.meshProblems(in: field)
    if localServicePort != 0, localServicePort != localServicePorts.defaultNumber {
      problems.append("Proxy.LocalServicePort is not the default port of \(field); remove it")
    }
    if !localServiceSocketPath.isEmpty {
      problems.append("both Proxy.LocalServiceSocketPath and \(field) are set; keep one")
    }
    return problems
  }
}

extension Upstream {
  /// Why `destinationPort` cannot be used; nil if it can, or is not set.
  var portProblem: String? {
    if destinationPort.isEmpty { return nil }
    let subject = "the DestinationPort of upstream \(destinationName.goQuoted)"
    if knownType == .preparedQuery { return "\(subject) does not apply to a prepared query; remove it" }
    if !destinationPeer.isEmpty { return "\(subject) does not apply to a service of a peer; remove it" }
    if !ServicePort.isMeshName(destinationPort) { return "\(subject) is not a port name; \(ServicePort.meshNameRule)" }
    return nil
  }
}

extension ServicePort {
  fileprivate static let meshNameRule = "use at most 62 letters, digits, dashes and underscores"

  /// In the mesh, the name is a label of DNS names and, after an underscore, of the SNI.
  fileprivate static func isMeshName(_ name: String) -> Bool {
    name.utf8.count <= 62 && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
  }
}

extension [ServicePort] {
  fileprivate func problems(in field: String) -> [String] {
    var problems: [String] = []
    var names: Set<String> = []
    for port in self {
      if port.name.allSatisfy(\.isWhitespace) {
        problems.append("a port in \(field) has no Name; give it one, such as \"http\"")
      } else if !names.insert(port.name).inserted {
        problems.append("\(field) lists \(port.name.goQuoted) twice; rename or remove one")
      }
      if !(1...65535).contains(port.port) {
        problems.append("the port \(port.name.goQuoted) in \(field) is \(port.port); use 1 to 65535")
      }
    }
    let defaults = count(where: \.isDefault)
    if defaults != 1 { problems.append("\(field) has \(defaults) default ports; set Default on exactly one") }
    return problems
  }

  fileprivate func meshProblems(in field: String) -> [String] {
    var problems = filter { !ServicePort.isMeshName($0.name) }.map {
      "the mesh cannot use the port name \($0.name.goQuoted); \(ServicePort.meshNameRule)"
    }
    if Set(map(\.name.folded)).count < Set(map(\.name)).count {
      problems.append("names in \(field) differ only in case, which the mesh ignores; rename one")
    }
    return problems
  }
}

import ConsulClient
import Model
import ProconsulSystem

/// Advice on how to fix a failure, printed on the line after the error message. It is separate so that the messages
/// keep the phrases that scripts match.
struct Advice {
  var environment: [String: String] = [:]
  /// The names of the flags that were given.
  var flags: Set<String> = []

  func after(_ failure: CommandFailure) -> String? {
    let damaged = environment.filter { $0.key.hasPrefix("CONSUL_") && $0.value.utf8.last == 13 }.keys.min()
    if let damaged {
      return "\(damaged) ends in a carriage return, as from a file with Windows line ends: remove it with tr -d '\\r'."
    }
    return failure.kind.flatMap(remedy)
  }

  private func remedy(for kind: FailureKind) -> String? {
    switch kind {
    case .noAgent: noAgent
    case .plaintextPort: "That port has no TLS: use http://, or the agent's HTTPS port, and check CONSUL_HTTP_SSL."
    case .unknownAuthority: "Name the CA that signed the agent's certificate with -ca-file or CONSUL_CACERT."
    case .noLeader: "\"consul operator diagnose\" shows why there is no leader."
    case .noServers:
      "The agent reaches no server. \"consul members\" shows whether the servers have failed. If it lists no server, "
        + "start the servers, or check retry_join."
    case .unknownDatacenter:
      "The servers know no datacenter of that name: \"consul catalog datacenters\" lists the known datacenters."
    case .unknownToken: unknownToken
    case .anonymousDenied:
      "No token was given: pass -token, or set CONSUL_HTTP_TOKEN. A server that was started with -init keeps "
        + "a token in the file management-token in its data directory."
    case .missingNode:
      "The node is not in the catalog of this partition. Check the node's name and its agent's token, or use an agent of the "
        + "token's partition."
    case .repeatedIntention:
      "An intention for this source exists already. To change it, pass -replace to \"consul intention create\"."
    case .intentionInEntry:
      "\"consul config read -kind=service-intentions -name=NAME\" prints the entry. Add the source, and store it with "
        + "\"consul config write\"."
    case .malformedDuration: "A duration has a unit, such as \"500ms\", \"10s\" or \"1h30m\"."
    case .notAnArchive: "That file is not an archive from \"consul snapshot save\"."
    case .unknownMethod, .unknownEntryKind, .featureDisabled: nil
    }
  }

  private var noAgent: String {
    guard let source = source(flags: ["http-addr"], variables: ["CONSUL_HTTP_ADDR"]) else {
      return
        "No agent answers on this machine. Start one, for example with \"consul agent -dev\", or name another with "
        + "-http-addr or CONSUL_HTTP_ADDR."
    }
    return "No agent answers at the address from \(source). Check that address, that the agent is running, "
      + "and its client_addr and ports."
  }

  private var unknownToken: String? {
    source(flags: ["token-file", "token"], variables: ["CONSUL_HTTP_TOKEN_FILE", "CONSUL_HTTP_TOKEN"]).map {
      "The token comes from \($0). It has to be the SecretID, not the AccessorID, of a token that is neither "
        + "expired nor disabled. To test it, run \"consul acl token read -self\"."
    }
  }

  /// The flag or variable that a setting comes from. Both lists are in order of precedence.
  private func source(flags names: [String], variables: [String]) -> String? {
    names.first(where: flags.contains).map { "-\($0)" } ?? variables.first { environment[$0]?.isEmpty == false }
  }

  /// A warning for the first argument that looks like one of the command's flags. The warning omits the value, which
  /// may be a secret.
  static func misplacedFlag(among arguments: [String], flags: [AnyFlag]) -> String? {
    let names = arguments.filter { $0.hasPrefix("-") }.map { String($0.drop { $0 == "-" }.prefix { $0 != "=" }) }
    return names.first { name in flags.contains { $0.name == name } }.map {
      "-\($0) is taken as an argument, not as a flag. Put flags before the arguments. If you meant it as an "
        + "argument, put -- before the arguments."
    }
  }

  /// A warning for an argument that is used as literal text but looks like a file name.
  static func fileName(givenAsText text: String) -> String? {
    let endings = [".hcl", ".json", ".pem", ".crt"]
    guard text.utf8.allSatisfy({ $0 > 32 && $0 != UInt8(ascii: "\"") }),
      endings.contains(where: text.hasSuffix) || FileSystem.exists(text)
    else { return nil }
    return "\(text.goQuoted) is taken as the text itself. To read that file, write @\(text)"
  }
}

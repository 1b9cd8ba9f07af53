import Basics
import Model
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulKernel
import ProconsulStore

/// The DNS names and IP addresses that a machine wants in its certificate besides its own, as for a load balancer.
package enum ExtraNames {
  package static let countMax = 32

  /// The form in which names are compared and certified; nil unless `text` is an IP address or a DNS name. A wildcard is
  /// a whole first label, with at least two labels after it.
  package static func normalized(_ text: String) -> String? {
    if let address = IPAddress(text) { return address.isUnspecified ? nil : address.description }
    let isWildcard = text.hasPrefix("*.")
    let host = String(text.dropFirst(isWildcard ? 2 : 0))
    let labels = host.split(separator: ".", omittingEmptySubsequences: false)
    // Some verifiers would read a name that ends in a number as an IP address.
    guard Machine.problem(withName: host) == nil, text.utf8.count <= 253, labels.count >= (isWildcard ? 2 : 1),
      labels.allSatisfy({ (1...63).contains($0.count) }), labels.last?.allSatisfy(\.isNumber) == false
    else { return nil }
    return text.lowercased()
  }

  /// Why no client agent can have a normalized name, whichever machines there are; nil if there is no such reason.
  package static func problem(forClient name: String, domains: [String]) -> String? {
    for domain in domains.map({ $0.lowercased().split(separator: ".").joined(separator: ".") }) where !domain.isEmpty {
      if name == domain || name.hasSuffix(".\(domain)") {
        return "the names in the domain \(domain) belong to the nodes and services of the datacenter"
      }
      if ServerNames(domain: domain).areCovered(by: name) { return "agents would take it for the name of a server" }
    }
    return nil
  }

  /// Whether one name could be verified with a certificate for the other. Either may be a wildcard.
  static func overlap(_ one: String, _ other: String) -> Bool {
    guard one.hasPrefix("*.") || other.hasPrefix("*.") else { return one == other }
    return one.drop { $0 != "." } == other.drop { $0 != "." }
  }
}

/// Decides which `ExtraNames` a client agent gets. It performs no I/O.
struct ExtraNamesReview: Equatable {
  private(set) var granted: [String] = []
  /// A sentence for each name that the agent does not get.
  private(set) var refusals: [String] = []

  /// - Parameter setup: the setup of the server that decides, whose names may not be in the state yet.
  init(
    _ wanted: [String], of machine: Machine, _ enrolled: EnrolledDatacenter, _ state: StateSnapshot, _ setup: HostSetup
  ) {
    if wanted.isEmpty { return }
    let taken = Self.names(ofOthersThan: machine, state) + enrolled.serverNames + setup.extraNames
    for text in wanted.prefix(ExtraNames.countMax) {
      guard let name = ExtraNames.normalized(text) else {
        refusals.append("\(text.shortened(to: 256).goQuoted) is not a DNS name or an IP address")
        continue
      }
      if let problem = ExtraNames.problem(forClient: name, domains: [enrolled.domain] + setup.domains) {
        refusals.append("\(name) is reserved, because \(problem)")
      } else if taken.contains(where: { ExtraNames.overlap(name, $0) }) {
        refusals.append("\(name) would also identify a server or another agent")
      } else {
        granted.append(name)
      }
    }
  }

  /// The node names of the other machines, and the names and addresses of the other agents in the catalog.
  private static func names(ofOthersThan machine: Machine, _ state: StateSnapshot) -> [String] {
    var names = state.nodeNames(ofMachinesOtherThan: machine)
    for scope in state.tables.partitions {
      let catalog = state.in(scope)
      for node in catalog.nodes().value.map(\.value) where catalog.hasAgent(node) {
        if scope == machine.scope, node.node.isSameName(as: machine.node) { continue }
        names += [node.node, node.address] + node.taggedAddresses.map(\.value)
      }
    }
    return names.map { IPAddress($0)?.description ?? $0.lowercased() }
  }
}

import Model

/// Which agent has which address, instances and watches. Agents and services are numbered from 0.
///
/// There are as many services as agents, and each has ten instances on ten agents. Every agent watches service 0, and one other
/// service together with about nine other agents.
struct Layout: Sendable {
  static let instancesPerService = 10
  static let commonService = 0
  private static let watchersPerService = 10
  /// The third byte of the first address. Lower ones are left to real agents.
  private static let firstSubnet = 16
  private static let agentsPerSubnet = 250

  let agentCount: Int
  private let prefix: String
  /// How many addresses the agents of earlier partitions have taken.
  private let offset: Int

  init(agentCount: Int, after offset: Int, prefix: String) throws(FleetError) {
    let possible = 2 * Self.instancesPerService...(256 - Self.firstSubnet) * Self.agentsPerSubnet - offset
    guard possible.contains(agentCount) else {
      throw FleetError("a fleet has \(possible.lowerBound) to \(possible.upperBound) agents, not \(agentCount)")
    }
    guard let first = IPAddress("\(prefix).0.1"), first.isLoopback else {
      throw FleetError("the prefix must be the first two bytes of a loopback address, such as 127.31")
    }
    self.agentCount = agentCount
    self.prefix = prefix
    self.offset = offset
  }

  func address(ofAgent agent: Int) -> String {
    let (subnet, host) = (offset + agent).quotientAndRemainder(dividingBy: Self.agentsPerSubnet)
    return "\(prefix).\(Self.firstSubnet + subnet).\(1 + host)"
  }

  func name(ofAgent agent: Int) -> String { "node-\(agent)" }
  func nodeID(ofAgent agent: Int) -> String { Identifier.derived(from: address(ofAgent: agent)) }
  func name(ofService service: Int) -> String { "svc-\(service)" }
  func checkID(ofService service: Int) -> String { "service:\(name(ofService: service))" }
  func tag(ofVersion version: Int) -> String { "v\(version)" }

  /// The instances of a service are spread over the whole fleet, so that any tenth of it has one of each.
  private var stride: Int { agentCount / Self.instancesPerService }

  func hosts(ofService service: Int) -> [Int] {
    (0..<Self.instancesPerService).map { (service + $0 * stride) % agentCount }
  }

  func services(ofAgent agent: Int) -> [Int] {
    (0..<Self.instancesPerService).map { (agent + agentCount - $0 * stride) % agentCount }
  }

  /// Those that are watched, apart from the common one.
  var watchedServices: ClosedRange<Int> { 1...agentCount / Self.watchersPerService }

  func services(watchedBy agent: Int) -> [Int] { [Self.commonService, 1 + agent % watchedServices.count] }

  func watchers(ofService service: Int) -> [Int] {
    if service == Self.commonService { return Array(0..<agentCount) }
    return Array(Swift.stride(from: service - 1, to: agentCount, by: watchedServices.count))
  }
}

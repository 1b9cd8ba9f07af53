import Basics
import NIOCore
import ProconsulDialing
import ProconsulSystem

/// Answers requests from the files where it can, and runs the searches of the others. Used by one thread, which never waits for
/// a particular answer.
final class LookupDriver {
  /// One search, shared by all who want the same name.
  private final class Lookup {
    let host: String
    let settings: ResolverSettings
    /// The machine's own name has addresses even if no server knows it.
    let isOwnName: Bool
    var search: NameSearch
    var requests: [LookupRequest] = []
    /// The latest deadline of the requests.
    var deadline = NIODeadline.distantPast
    /// Changes with each question and at the end, so that late replies and timers are recognised.
    var round = 0

    init(_ host: String, _ settings: ResolverSettings, isOwnName: Bool, turn: Int) {
      self.host = host
      self.settings = settings
      self.isOwnName = isOwnName
      search = NameSearch(host, settings, turn: turn)
    }
  }

  /// How long a reply is awaited that the lookup can do without.
  private static let briefWait = TimeAmount.seconds(1)
  /// Bounds the memory during an outage. A lookup has two questions.
  private static let questionsMax = 16384

  private let pool: ChannelPool
  private var hostsFile: WatchedFile
  private var settingsFile: WatchedFile
  private var hosts = HostsFile([])
  private var settings = ResolverSettings([])
  private var machine: String?
  /// The lookups that further requests may join.
  private var shared: [String: Lookup] = [:]
  /// All have the same delay, so the first is the earliest.
  private var timers = CircularBuffer<(due: NIODeadline, action: () -> Void)>()
  private var turn = 0

  init(_ locations: NameLookup.Locations) {
    pool = ChannelPool(port: locations.serverPort)
    hostsFile = WatchedFile(locations.hostsFile)
    settingsFile = WatchedFile(locations.settingsFile)
  }

  func begin(_ requests: [LookupRequest]) {
    readConfiguration()
    for request in requests {
      if let known = withoutServers(request.host) {
        request.completion(.success(Self.sorted(known)))
      } else {
        search(for: request)
      }
    }
  }

  /// Waits until something happens or the poller is woken, and handles it.
  func advance(waitingWith poller: Poller) {
    pool.exchange(waitingWith: poller, atMost: timers.first.map { Duration($0.due - .now()) })
    while let timer = timers.first, timer.due <= .now() { timers.removeFirst().action() }
  }

  private func readConfiguration() {
    if hostsFile.refresh() { hosts = HostsFile(hostsFile.content) }
    let name = HostMachine.name ?? ""
    guard settingsFile.refresh() || name != machine else { return }
    machine = name
    settings = ResolverSettings(settingsFile.content, machine: name, variable: CurrentProcess.variable)
    shared = [:]
  }

  private func withoutServers(_ host: String) -> [SocketAddress]? {
    hosts[host] ?? (LocalNames.isLoopback(host) ? LocalNames.loopback : nil)
  }

  private func search(for request: LookupRequest) {
    // A lookup that all have given up may be waiting for a packet that was lost.
    let running = shared[request.host].flatMap { $0.deadline > .now() ? $0 : nil }
    let isOwnName = LocalNames.isSame(request.host, as: machine ?? "")
    let lookup = running ?? Lookup(request.host, settings, isOwnName: isOwnName, turn: turn)
    lookup.requests.append(request)
    lookup.deadline = max(lookup.deadline, request.deadline)
    guard running == nil else { return }
    turn += 1
    shared[request.host] = lookup
    guard pool.questionCount < Self.questionsMax else { return fail(lookup, .other("too many lookups in progress")) }
    if isOwnName { afterBriefWait { [self] in fail(lookup, .timeout) } }
    take(lookup.search.begin(), in: lookup)
  }

  private func take(_ step: NameSearch.Step, in lookup: Lookup) {
    switch step {
    case .ask(let question): ask(question, for: lookup)
    case .wait: break
    case .waitBriefly:
      afterBriefWait { [self, round = lookup.round] in receive(.failed(.timeout), for: .ipv6, in: lookup, round: round)
      }
    case .found(let addresses): finish(lookup, .success(Self.sorted(addresses)))
    case .failed(let reason, let server): fail(lookup, reason, server: server)
    }
  }

  private func ask(_ question: NameSearch.Question, for lookup: Lookup) {
    guard lookup.deadline > .now() else { return fail(lookup, .timeout) }
    lookup.round += 1
    for family in question.families {
      pool.ask(question.server, for: question.name, family, lookup.settings) { [self, round = lookup.round] reply in
        receive(reply, for: family, in: lookup, round: round)
      }
    }
  }

  private func receive(_ reply: NameSearch.Reply, for family: NameSearch.Family, in lookup: Lookup, round: Int) {
    if lookup.round == round { take(lookup.search.receive(reply, for: family), in: lookup) }
  }

  private func fail(_ lookup: Lookup, _ reason: LookupFailure.Reason, server: String? = nil) {
    guard !lookup.requests.isEmpty else { return }
    if lookup.isOwnName { return finish(lookup, .success(Self.sorted(LocalNames.ownAddresses))) }
    finish(lookup, .failure(LookupFailure(host: lookup.host, reason: reason, server: server.map(pool.withPort))))
  }

  private func finish(_ lookup: Lookup, _ outcome: LookupBackend.Outcome) {
    lookup.round += 1
    if shared[lookup.host] === lookup { shared[lookup.host] = nil }
    for request in lookup.requests { request.completion(outcome) }
    lookup.requests = []
  }

  private func afterBriefWait(_ action: @escaping () -> Void) { timers.append((.now() + Self.briefWait, action)) }

  private static func sorted(_ addresses: [SocketAddress]) -> [SocketAddress] {
    AddressOrder.sorted(addresses) { address in
      (try? InterfaceAddress.source(towards: address)).flatMap { IPAddress(bytes: $0) }
    }
  }
}

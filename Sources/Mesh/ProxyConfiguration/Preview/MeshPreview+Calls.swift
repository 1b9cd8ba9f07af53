import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulMeshRules
import ProconsulProxySpec
import ProconsulStore

private struct Verdict: Equatable {
  var access: CallChange.Access
  var permissions: [IntentionPermission] = []
  var jwt: IntentionJWTRequirement?

  var rank: Int { CallChange.Access.allCases.firstIndex(of: access) ?? 0 }

  /// Whether every request that another verdict allows is certain to be allowed.
  func includes(_ other: Verdict) -> Bool {
    guard rank == other.rank else { return rank > other.rank }
    return jwt == other.jwt && !other.permissions.isEmpty && permissions.starts(with: other.permissions)
      && permissions.dropFirst(other.permissions.count).allSatisfy {
        $0.action == IntentionAction.allow.rawValue && $0.jwt == nil
      }
  }

  /// How the proxies of a destination decide on a caller.
  init(on source: PeeredServiceName, _ policy: CallerPolicy) {
    let intention = policy.intentions.first {
      $0.sourcePeer == source.peer && policy.applies($0, to: source.serviceName)
    }
    access = (intention.map { $0.knownAction == .allow } ?? policy.allowsByDefault) ? .allow : .deny
    guard let intention, !intention.permissions.isEmpty || (access == .allow && intention.needsJWT) else { return }
    access = .conditional
    permissions = intention.permissions
    jwt = intention.jwt
  }
}

extension Intention {
  fileprivate var needsJWT: Bool { jwt?.providers.isEmpty == false }
}

/// The calls that the intentions would treat differently.
extension MeshPreview {
  /// Proxies enforce the intentions of the service that finally receives a call, not of the requested service.
  mutating func compareCalls(
    _ was: HostRouting.Route, _ now: HostRouting.Route, to upstream: ServiceName?, of proxy: Proxy
  ) {
    let former = was.ends.filter(\.followsIntentions).map(\.service)
    var ends = now.ends.filter(\.followsIntentions).map { (former.contains($0.service) ? [] : former, $0.service) }
    guard proxy.before.proxyKind != .meshGateway else { return }
    guard proxy.identity.name == anyService else {
      for (former, end) in ends {
        compare(from: former, to: end, upstream, sources: [PeeredServiceName(proxy.identity, peer: "")]) { _ in
          proxy.isRegistered
        }
      }
      return
    }
    // A transparent sidecar has routes only to the services that it may call.
    if let upstream, proxy.before.proxy.value.knownMode == .transparent { ends.append(([], upstream)) }
    for (former, end) in ends where !former.isEmpty || policy(of: end).differ {
      let sources = namedSources(of: former + [end])
      compare(from: former, to: end, upstream, sources: sources, listsUnused: !former.isEmpty) { source in
        guard was.works, source.peer.isEmpty else { return false }
        guard source.serviceName.name == anyService else { return proxy.members.contains(source.serviceName) }
        return proxy.members.contains {
          $0 != end && source.serviceName.covers($0) && !sources.contains(PeeredServiceName($0, peer: ""))
        }
      }
    }
  }

  /// Adds the calls that no registered service makes, and the harm of all calls.
  mutating func compareIntentions(_ changed: [ConfigEntryID]) {
    var destinations = changed.filter { $0.kind == .serviceIntentions || $0.kind == .serviceDefaults }.map(\.service)
    for partition in Set(changed.filter { $0.kind == .samenessGroup }.map(\.home)) {
      let entries = new.state.in(partition).scopes.flatMap { new.state.in($0).entries(ServiceIntentions.self) }
      destinations += entries.filter { !ConfigEntry($0).groupNames.isEmpty }.map(\.service)
    }
    for end in Set(destinations) where policy(of: end).differ {
      compare(from: [], to: end, nil, sources: namedSources(of: [end])) { _ in false }
    }
  }

  mutating func denies(_ source: ServiceName, _ destination: ServiceName) -> Bool {
    mayShow([destination], Permission.intentionRead)
      && Verdict(on: PeeredServiceName(source, peer: ""), policy(of: destination).new).access == .deny
  }

  /// - Parameter former: the services that have received the calls instead of `end`; empty if `end` has.
  private mutating func compare(
    from former: [ServiceName], to end: ServiceName, _ upstream: ServiceName?, sources: Set<PeeredServiceName>,
    listsUnused: Bool = true, isInUse: (PeeredServiceName) -> Bool
  ) {
    guard !former.isEmpty || policy(of: end).differ else { return }
    let policies = (former.isEmpty ? [end] : former).map { policy(of: $0).old }
    let next = policy(of: end).new
    for source in sources {
      let later = Verdict(on: source, next)
      guard let earlier = policies.map({ Verdict(on: source, $0) }).max(by: { $0.rank < $1.rank }), earlier != later
      else { continue }
      var call = CallChange()
      call.source = source.serviceName
      call.sourcePeer = source.peer
      call.destination = end
      call.upstream = upstream == end ? nil : upstream
      call.before = earlier.access.rawValue
      call.after = later.access.rawValue
      call.isRegistered = isInUse(source)
      let shown = [call.upstream, call.isRegistered && call.source.name != anyService ? call.source : nil]
      guard call.isRegistered || listsUnused, mayShow(former + [end], Permission.intentionRead),
        mayShow(shown.compactMap(\.self))
      else { continue }
      effects.calls.insert(call)
      // Whether a peer makes a call is known only there.
      guard call.isRegistered || !source.peer.isEmpty, !later.includes(earlier) else { continue }
      effects.harms.insert(Harm(later.rank < earlier.rank ? .denied : .incomplete, call.text))
    }
  }

  private mutating func namedSources(of destinations: [ServiceName]) -> Set<PeeredServiceName> {
    let intentions = destinations.map { policy(of: $0) }.flatMap { $0.old.intentions + $0.new.intentions }
    return Set(intentions.map { PeeredServiceName($0.source, peer: $0.sourcePeer) })
  }

  private mutating func policy(of destination: ServiceName) -> (old: CallerPolicy, new: CallerPolicy, differ: Bool) {
    if let known = policies[destination] { return known }
    let both = [old, new].map { version in
      var inputs = version
      var policy = CallerPolicy(
        of: destination, allowsByDefault: version.allowsByDefault, hasTenancy: version.context.hasTenancy, from: &inputs
      )
      let `protocol` = ServiceProtocol.of(destination, in: version.state.in(destination.scope))
      guard destination.name != anyService, !ServiceProtocol.hasRequests(`protocol`) else { return policy }
      // A connection has no JWT or request to check.
      for place in policy.intentions.indices
      where policy.intentions[place].needsJWT || !policy.intentions[place].permissions.isEmpty {
        policy.intentions[place].action = IntentionAction.deny.rawValue
        policy.intentions[place].permissions = []
      }
      return policy
    }
    policies[destination] = (both[0], both[1], both[0] != both[1])
    return (both[0], both[1], both[0] != both[1])
  }
}

import Basics
import Model
import NIOCore
import ProconsulACL
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulFederation
import ProconsulKernel
import ProconsulOperator
import ProconsulRPC

/// Compares secondary datacenters with the primary, through queries with the token of the diagnosis.
struct ReplicaReader: Sendable {
  private typealias Differences = ReplicatedObjects.Differences

  /// What one datacenter has returned.
  private struct Reading: Sendable {
    var objects = ReplicatedObjects()
    /// The first failure that the token or a disabled feature does not explain.
    var failure: String?
    var isDenied = false

    mutating func take<Value>(_ result: Result<Answer<Value>, ServerError>) -> Value? {
      switch result {
      case .success(let answer) where !answer.isFiltered: return answer.value
      case .success, .failure(.permissionDenied), .failure(.denied), .failure(.tokenNotFound): isDenied = true
      case .failure(.meshDisabled), .failure(.featureUnavailable): break
      case .failure(let error): failure = failure ?? "\(error)"
      }
      return nil
    }
  }

  let backend: ClusterBackend
  let token: String
  let loop: any EventLoop
  var scope = Scope.default
  var timeout = TimeAmount.seconds(3)

  /// - Parameter servers: the reports of this datacenter's servers.
  func replicas(of datacenter: String, _ servers: [ServerStats]) async -> [Examination.Replica] {
    if let primary = servers.map(\.primaryDatacenter).first(where: { !$0.isEmpty }) {
      var own = await compare([datacenter], with: primary)
      own[0].failures = servers.flatMap(\.replicationFailures)
      return own
    }
    let secondaries = Set(servers.flatMap(\.secondaries)).sorted()
    return secondaries.isEmpty ? [] : await compare(secondaries, with: datacenter)
  }

  private func compare(_ secondaries: [String], with primary: String) async -> [Examination.Replica] {
    let failing = await failingReplication(in: secondaries)
    let first = await read([primary] + secondaries, tokensOf: failing.isEmpty ? [] : failing.union([primary]))
    func differences(_ readings: [String: Reading], _ name: String) -> Differences {
      readings[primary]?.objects.differences(in: readings[name]?.objects ?? ReplicatedObjects()) ?? [:]
    }
    let differing = secondaries.filter { !differences(first, $0).isEmpty }
    var second: [String: Reading] = [:]
    if !differing.isEmpty {
      try? await Task.sleep(for: ReplicatedObjects.delay)
      second = await read([primary] + differing, tokensOf: failing.isEmpty ? [] : failing.union([primary]))
    }
    return secondaries.map { name in
      let both = [primary, name].compactMap { first[$0] }
      return Examination.Replica(
        name: name, primary: primary,
        behind: ReplicatedObjects.lasting(differences(first, name), differences(second, name)),
        readFailure: both.compactMap(\.failure).first, isPartial: both.contains(where: \.isDenied))
    }
  }

  /// The datacenters whose replication of tokens may have failed. The list of tokens is too long to read without cause.
  private func failingReplication(in datacenters: [String]) async -> Set<String> {
    await withTaskGroup(of: String?.self) { group in
      for name in datacenters {
        group.addTask {
          let result: Result<ACLReplicationStatus, ServerError> = await ask(name) { options, completion in
            backend.replicationStatus(options, on: loop, completion)
            return nil
          }
          guard let status = try? result.get(), status.replicationType == "tokens" else { return nil }
          // Consul waits for less than five minutes before it tries again.
          let hasFailed = !status.lastError.isUnset && WallClock.now().since(status.lastError) < .minutes(10)
          return hasFailed || !status.running ? name : nil
        }
      }
      return await group.reduce(into: []) { if let name = $1 { $0.insert(name) } }
    }
  }

  private func read(_ datacenters: [String], tokensOf: Set<String>) async -> [String: Reading] {
    await withTaskGroup(of: (String, Reading).self) { group in
      for name in datacenters { group.addTask { (name, await read(name, includingTokens: tokensOf.contains(name))) } }
      return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
    }
  }

  private func read(_ datacenter: String, includingTokens: Bool) async -> Reading {
    async let policies = query(PolicyList(), in: datacenter)
    async let roles = query(RoleList(), in: datacenter)
    async let intentions = query(IntentionList(), in: datacenter)
    async let entries = query(ConfigEntryListAll(ReplicatedObjects.entryKinds), in: datacenter)
    async let roots = query(ConnectCARoots(), in: datacenter)
    var reading = Reading()
    if let list = reading.take(await policies) {
      reading.objects.set(.policy, list.map { .init($0.name, Base64.encode($0.hash.bytes), index: $0.modifyIndex) })
    }
    if let list = reading.take(await roles) {
      reading.objects.set(.role, list.map { .init($0.name, Base64.encode($0.hash.bytes), index: $0.modifyIndex) })
    }
    if let list = reading.take(await intentions) { reading.objects.set(list.intentions) }
    if let list = reading.take(await entries) {
      let compared = list.filter { ReplicatedObjects.entryKinds.contains($0.kind) }
      reading.objects.set(.configEntry, compared.map { .init($0, index: $0.modifyIndex) })
    }
    if let root = reading.take(await roots)?.roots.first(where: \.value.active)?.value {
      reading.objects.setActiveRoot(root.id, index: root.modifyIndex)
    }
    if includingTokens, let list = reading.take(await query(TokenList(.all), in: datacenter)) {
      reading.objects.set(
        .token,
        list.filter { !$0.local }.map { .init($0.accessorID, Base64.encode($0.hash.bytes), index: $0.modifyIndex) })
    }
    return reading
  }

  func query<Query: ReadQuery>(
    _ query: Query, in datacenter: String
  ) async -> Result<Answer<Query.Reply>, ServerError> {
    await ask(datacenter) { options, completion in backend.query(query, options, on: loop, completion) }
  }

  /// Without a leader the call would be held, and the other findings matter more.
  private func ask<Value: Sendable>(
    _ datacenter: String, _ start: (QueryOptions, @escaping CancellableCall<Value>.Completion) -> (any PendingQuery)?
  ) async -> Result<Value, ServerError> {
    var options = QueryOptions(in: scope)
    options.token = token
    options.datacenter = datacenter
    var deadline: Scheduled<Void>?
    defer { deadline?.cancel() }
    do throws(ServerError) {
      return .success(
        try await CancellableCall<Value>().result { completion in
          deadline = loop.scheduleTask(in: timeout) {
            completion(.failure(.rejected("\(datacenter) did not answer in time")))
          }
          return start(options, completion)
        })
    } catch {
      return .failure(error)
    }
  }
}

import Basics
import ConsulClient
import Model
import ProconsulACL
import ProconsulAgent
import ProconsulBaseSubjects
import ProconsulDNS
import ProconsulKernel
import ProconsulSnapshotArchive
import ProconsulStore

/// Loads a snapshot of Consul into a `DatacenterCopy`, and compares the answers of the two.
struct Rehearsal {
  /// Why nothing could be compared.
  struct SetupError: Error {
    let finding: Finding

    init(_ text: String, remedy: String, _ status: Finding.Status = .unknown) {
      finding = Finding(status, .snapshot, text, remedy: remedy)
    }
  }

  private let copy: DatacenterCopy
  /// The token of this command, as Consul shows it; null without ACLs.
  private let ownToken: Dynamic
  /// The token that the agent uses for requests without one; null without ACLs.
  private let defaultToken: Dynamic
  private let client: ConsulClient
  private let snapshot: RestoredSnapshot
  /// The agent's `DebugConfig`.
  private let options: Dynamic
  private let progress: RehearsalProgress
  private var reader: PacedReader

  /// - Parameter file: nil fetches a snapshot, and keeps it in memory.
  /// - Throws: `SetupError`
  init(_ client: ConsulClient, _ reader: PacedReader, file: SnapshotFile?, _ progress: RehearsalProgress) async throws {
    self.client = client
    self.progress = progress
    var reader = reader
    guard let options = try await reader.get("/v1/agent/self").value["DebugConfig"], options.object != nil else {
      throw SetupError("The rehearsal needs the agent's configuration.", remedy: "Use a token with agent:read.")
    }
    self.options = options
    var request = APIRequest.get("/v1/acl/token/self")
    ownToken = try await reader.read(request).outcome.value
    request.token = ""
    let configured = try await reader.read(request).outcome.value
    defaultToken =
      configured == .null ? try await reader.get("/v1/acl/token/\(ACLToken.anonymousAccessor)").value : configured
    self.reader = reader
    progress.begin("Loading a snapshot")
    do {
      snapshot = try await RestoredSnapshot { sink in
        if let file { return try file.read(sink) }
        var reading = try ArchiveReading(nil, state: sink)
        var request = APIRequest.get("/v1/snapshot")
        request.add("stale")
        for try await piece in try await client.stream(request) { try reading.consume(piece) }
        return try reading.finish()
      }
    } catch let error as SnapshotError {
      throw SetupError("Proconsul cannot restore the snapshot: \(error)", remedy: "Do not migrate yet.", .critical)
    } catch {
      throw SetupError(
        "The snapshot could not be read: \(describe(error))",
        remedy: "Use a management token, or name an intact file with -snapshot.")
    }
    // Servers enforce ACLs even if a client agent has them turned off. A copy with that agent's options would not.
    let state = snapshot.state.snapshot
    if options["ACLsEnabled"] != true, options["ServerMode"] != true, !state.aclTokens().value.isEmpty {
      throw SetupError("The snapshot has tokens, but this agent has ACLs turned off.", remedy: "Ask a server instead.")
    }
    do {
      let shown = [ownToken, defaultToken].filter { $0 != .null }
      let tokens = shown.compactMap { try? ACLToken(from: $0, DecodingContext(.api)) }
      copy = try await DatacenterCopy(snapshot.state, index: snapshot.metadata.index, tokens: tokens, like: options)
    } catch {
      throw SetupError("The copy did not start: \(describe(error))", remedy: "Resolve the findings about the agent.")
    }
  }

  /// - Parameter dnsAddress: empty for the DNS port of the host that serves the HTTP API.
  mutating func compare(dnsAddress: String, into report: inout PreflightReport) async throws {
    var configuration = ClientConfiguration(
      address: AgentAddress(endpoint: .host(DatacenterCopy.host, port: copy.httpPort)))
    configuration.token = try ownToken["SecretID"]?.string ?? client.configuration.resolvedToken()
    let copyClient = try ConsulClient(configuration)
    let copied = PacedReader.outcome(of: try await copyClient.send(.get("/v1/acl/token/self"))).value
    guard ["Policies", "Roles"].allSatisfy({ copied[$0]?.elements ?? [] == ownToken[$0]?.elements ?? [] }) else {
      throw SetupError(
        "The token of this command has other policies or roles in the snapshot.",
        remedy: "Use a newer snapshot. In a secondary datacenter, check that ACL replication works.")
    }
    let nodes = APIRequest.get("/v1/catalog/nodes")
    let lists = [try await reader.read(nodes).outcome, PacedReader.outcome(of: try await copyClient.send(nodes))]
    let known = lists.map {
      Set($0.value.elements.map { node in ["Datacenter", "Node", "ID"].map { node[$0]?.string } })
    }
    if !known.contains([]), known[0].isDisjoint(with: known[1]) {
      throw SetupError("The snapshot has no node in common with this datacenter.", remedy: "Use one of its own.")
    }
    let nameServer = nameServer(dnsAddress)
    if nameServer == nil {
      let text = "The agent has no DNS port, so DNS was not compared."
      report.add([Finding(.warning, .dns, text, remedy: "If other agents have one, name it with -dns-addr.")])
    }
    var comparer = AnswerComparer(
      consul: reader, copy: copy, copyClient: copyClient, index: snapshot.metadata.index, nameServer: nameServer)
    let source = try await questionSource(comparer.ours)
    if options["ACLsEnabled"] == true, source.tokens.isEmpty {
      let text = "The token may not read the secrets of other tokens, so their permissions were not compared."
      report.add([Finding(.unknown, .acl, text, remedy: "Use a management token.")])
    }
    let steps: [(String, () async throws -> [Question])] = [
      ("the catalog", source.catalog), ("DNS", source.names),
      ("prepared queries", source.preparedQueries), ("keys", source.keyValues),
      ("the mesh", source.mesh), ("intentions", source.intentions),
      ("permissions", source.permissions),
    ]
    for (name, derive) in steps {
      let questions = try await derive()
      progress.begin("Comparing \(name): \(questions.count) questions")
      for (number, question) in questions.enumerated() {
        progress.note("\(number) of \(questions.count)")
        try await comparer.ask(question)
      }
    }
    await copyClient.shutdown()
    report.add(comparer.tally.findings)
    report.rehearsal = comparer.tally
  }

  /// Takes the names of services and keys from both sides, so that the copy cannot hide any by lacking them.
  private mutating func questionSource(_ read: @escaping RehearsalQuestions.Read) async throws -> RehearsalQuestions {
    let hidden = Dynamic.string(Secret.hidden.revealed)
    let lists = [try await reader.get("/v1/catalog/services").value, try await read(.get("/v1/catalog/services"))]
    var keys: [String: Int] = [:]
    for key in try await reader.get("/v1/kv/", "keys").value.elements.compactMap(\.string) { keys[key] = 0 }
    for row in snapshot.state.snapshot.kvEntries(prefix: "").value { keys[row.value.key] = row.value.value.count }
    return RehearsalQuestions(
      read: read, domain: copy.dnsSettings.domain,
      services: Set(lists.flatMap { $0.object?.map(\.key) ?? [] }).sorted(), keys: keys,
      tokens: try await read(.get("/v1/acl/tokens")).elements.filter { $0["SecretID"] != hidden })
  }

  /// Nil if the agent has no DNS port.
  private func nameServer(_ given: String) -> AnswerComparer.NameServer? {
    let port = Int(options["DNSPort"]?.int ?? 0)
    guard port > 0 || !given.isEmpty else { return nil }
    let host = if case .host(let host, _) = client.configuration.address.endpoint { host } else { "127.0.0.1" }
    let address = given.isEmpty ? HostAndPort.join(host, port) : given
    // The API does not show `acl.tokens.dns`. Such a token may usually read all names, as that of this command may.
    let tokens = options["ACLTokens"]?["ACLDNSToken"] == nil ? [defaultToken] : [defaultToken, ownToken]
    return AnswerComparer.NameServer(
      address: address, tokens: tokens.map { $0["SecretID"]?.string ?? "" },
      dependencies: defaultToken == .null ? [] : APIRequest.permissions(of: defaultToken))
  }

  /// Keeps the copy available until the process is interrupted.
  func serve(_ console: Console) async throws {
    let dnsPort = try await copy.listenForDNS(token: defaultToken["SecretID"]?.string ?? "")
    let addresses = [copy.httpPort, dnsPort].map { HostAndPort.join(DatacenterCopy.host, $0) }
    try await Interrupts.cancelling {
      console.err(
        "The copy is read-only, and serves HTTP on \(addresses[0]) and DNS on \(addresses[1]) until you interrupt it.")
      while (try? await Task.sleep(for: .seconds(3600))) != nil {}
    }
  }
}

import ConsulClient
import ProconsulHCL
import Model

/// What the commands for namespaces and for partitions have in common.
enum TenantCommands {
  static let showsIndexes = Flag.bool("show-meta", "Also show the indexes.")
  static let showsIndexesOfRead = Flag.bool("meta", "Also show the indexes.")
  private static let writeRate = Flag<Int>.int("max-writes-per-second", "Budget: writes per second; 0 for no limit.")

  private static var limits: [(flag: Flag<Int>, path: WritableKeyPath<NamespaceUsage, Int>)] {
    NamespaceUsage.counts.map {
      (
        Flag<Int>.int(
          "max-" + $0.name.replacing(" ", with: "-"), "Budget: \($0.name) that it may hold; 0 for no limit."), $0.path
      )
    }
  }

  static var budgetFlags: [AnyFlag] { [writeRate.any] + limits.map(\.flag.any) }

  /// Nil if the flags change nothing.
  static func budget(_ invocation: Invocation, changing old: NamespaceBudget?) -> NamespaceBudget? {
    var budget = old ?? NamespaceBudget()
    for (flag, path) in limits where invocation.values.has(flag) { budget.limits[keyPath: path] = invocation[flag] }
    if invocation.values.has(writeRate) { budget.writesPerSecond = invocation[writeRate] }
    return budget == old ?? NamespaceBudget() ? nil : budget
  }

  static func required(_ name: Flag<String>, _ invocation: Invocation) throws -> String {
    if invocation[name].isEmpty { throw CommandFailure("Missing -name", showsHelp: true) }
    return invocation[name]
  }

  static func argument(_ invocation: Invocation, _ meaning: String) throws -> String {
    guard invocation.arguments.count == 1, let word = invocation.arguments.first else {
      throw CommandFailure("Expected one argument: \(meaning)")
    }
    return word
  }

  /// The record in the file that the argument names.
  ///
  /// - Parameter kind: `namespace` or `partition`.
  static func record<Value: Record>(_ kind: String, _ invocation: Invocation) async throws -> Value {
    let path = try argument(invocation, "the file with the \(kind), or - for standard input")
    return try await explaining("Failed to read the \(kind)") {
      let document = try HCL.parse(invocation.text(of: path == "-" ? path : "@" + path))
      try document.requireSingleRecord()
      var context = DecodingContext(.configuration, refusesUnknown: true)
      context.acceptsOptInFields = true
      return try Value(from: document.plain, context)
    }
  }

  static func call<Value>(_ kind: String, _ failure: String, _ request: () async throws -> Value) async throws -> Value
  {
    do {
      return try await request()
    } catch ClientError.unexpectedStatus(404, _) {
      // Scripts recognise Consul's community edition by the usage and this status.
      throw CommandFailure(
        """
        Usage: consul \(kind) <subcommand> [options]

        \(failure): the agent has no \(kind)s. Set tenancy.enabled on all agents, the servers first
        """, code: 127)
    } catch {
      return try await explaining(failure) { throw error }
    }
  }
}

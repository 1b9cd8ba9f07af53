import Model

extension Examination {
  /// Whether the queries of the examining agent find servers; no finding if it has none.
  var discovery: [Finding] {
    if discoveries.isEmpty { return [] }
    let problems = discoveries.compactMap { report -> Finding? in
      let subject = "`\(report.query)` in \(report.option)"
      if let error = report.error {
        return Finding(
          "discovery", .warning, "\(subject) fails: \(error)",
          remedy: """
            The agent keeps trying. It rereads credential files for each attempt, but a changed query needs a \
            restart.
            """)
      }
      // One of several regions may well be empty.
      guard discoveries.allSatisfy({ $0.option != report.option || $0.addresses.isEmpty }) else { return nil }
      return Finding(
        "discovery", .warning, "\(subject) found no address when it last ran.",
        remedy: "Check that the servers are running, and have the tags or labels of the query.")
    }
    let found = Set(discoveries.flatMap(\.addresses))
    return report("discovery", problems, otherwise: "The queries last found \(list(Array(found))).")
  }
}

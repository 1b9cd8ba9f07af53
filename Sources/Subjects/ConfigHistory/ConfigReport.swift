package import Model
package import ProconsulMeshRules

/// What an apply or a rollback has changed or would change, and what that does to the mesh.
package struct ConfigReport: Record {
  /// A reason why nothing can be written.
  package struct Problem: Record {
    /// The entry's position in the request's list; nil if the request does not list the entry.
    package var position: Int?
    /// `KIND/NAME`; "" if the problem is not with one entry.
    package var entry = ""
    package var text = ""

    package init() {}

    init(_ text: String, of id: ConfigEntryID? = nil, at position: Int? = nil) {
      self.position = position
      entry = id?.description ?? ""
      self.text = text
    }

    package var sentence: String { entry.isEmpty ? text : "\(entry): \(text)" }

    package static let schema = Schema<Problem>("ConfigProblem") {
      $0.field("Position", \.position, .omitEmpty)
      $0.field("Entry", \.entry, .omitEmpty)
      $0.field("Text", \.text)
    }
  }

  package static let callsMax = 1000

  /// The index of the write. Without a write, the index of the state that was read.
  package var index: UInt64 = 0
  /// The datacenter in which the entries are written.
  package var datacenter = ""
  package var changes: [ConfigChange] = []
  /// The calls that the change affects. Only a dry run reports effects.
  package var calls: [CallChange] = []
  /// The number of affected calls that are not listed.
  package var omittedCalls = 0
  package var traffic: [StrandedTraffic] = []
  package var warnings: [String] = []
  package var problems: [Problem] = []
  var refusal: HistoryRefusal?

  package init() {}
  init(_ refusal: HistoryRefusal) { self.refusal = refusal }

  /// Adds the effects on the proxies and instances of a secondary datacenter.
  mutating func addEffects(of replica: ConfigReport) {
    traffic += replica.traffic
    let added = replica.calls.filter { $0.isRegistered && !calls.contains($0) }
    calls.removeAll { call in
      var registered = call
      registered.isRegistered = true
      return added.contains(registered)
    }
    calls = added + calls
  }

  package static let schema = Schema<ConfigReport>("ConfigReport") {
    $0.field("Index", \.index)
    $0.field("Datacenter", \.datacenter)
    $0.field("Changes", \.changes)
    $0.field("Calls", \.calls)
    $0.field("OmittedCalls", \.omittedCalls, .omitEmpty)
    $0.field("Traffic", \.traffic)
    $0.field("Warnings", \.warnings)
    $0.field("Problems", \.problems)
    $0.field("Refusal", \.refusal, .hiddenInJSON)
  }
}

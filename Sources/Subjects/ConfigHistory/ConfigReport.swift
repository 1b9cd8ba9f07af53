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

  /// The limit on each list of effects.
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
  package var harms: [Harm] = []
  /// Whether `harms` is complete. False without a preview.
  package var listsHarms = false
  package var problems: [Problem] = []
  var refusal: HistoryRefusal?

  package init() {}
  init(_ refusal: HistoryRefusal) { self.refusal = refusal }

  /// Merges the effects in a datacenter with those so far. Calls in use come first, and among them the denied ones.
  mutating func add(_ effects: MeshEffects) {
    let all = effects.calls.union(calls)
    let distinct = all.filter { call in
      var registered = call
      registered.isRegistered = true
      var direct = registered
      direct.upstream = nil
      return call.isRegistered || !(all.contains(registered) || all.contains(direct))
    }
    calls = distinct.map { (order: $0.order, call: $0) }.sorted { $0.order < $1.order }.prefix(Self.callsMax).map(
      \.call)
    omittedCalls += distinct.count - calls.count
    traffic += effects.traffic.sorted { $0.key < $1.key }.prefix(Self.callsMax).map(\.value)
    let added = effects.warnings.subtracting(warnings).sorted()
    warnings += added.prefix(Self.callsMax)
    if added.count > Self.callsMax { warnings.append("\(added.count - Self.callsMax) more warnings are not listed.") }
    let known = effects.harms.union(harms)
    harms = Harm.Kind.allCases.flatMap { kind in
      known.filter { $0.kind == kind.rawValue }.sorted { $0.text < $1.text }.prefix(Self.callsMax)
    }
  }

  /// Adds the preview of a secondary datacenter; nil if it has returned none.
  mutating func add(_ replica: ConfigReport?, of datacenter: String) {
    var effects = MeshEffects()
    effects.calls = Set(replica?.calls ?? [])
    for traffic in replica?.traffic ?? [] { effects.traffic[traffic.text] = traffic }
    for harm in replica?.harms ?? [] where !harms.contains(harm) {
      if replica?.warnings.contains(harm.text) == true {
        effects.warn("In \(datacenter): \(harm.text)", as: Harm.Kind(rawValue: harm.kind))
      } else {
        effects.harms.insert(harm)
      }
    }
    if replica?.listsHarms != true {
      effects.warn("The effects shown apply to \(self.datacenter); \(datacenter) returned no preview.", as: .incomplete)
    }
    add(effects)
  }

  package static let schema = Schema<ConfigReport>("ConfigReport") {
    $0.field("Index", \.index)
    $0.field("Datacenter", \.datacenter)
    $0.field("Changes", \.changes)
    $0.field("Calls", \.calls)
    $0.field("OmittedCalls", \.omittedCalls, .omitEmpty)
    $0.field("Traffic", \.traffic)
    $0.field("Warnings", \.warnings)
    $0.field("Harms", \.harms)
    $0.field("ListsHarms", \.listsHarms, .omitEmpty)
    $0.field("Problems", \.problems)
    $0.field("Refusal", \.refusal, .hiddenInJSON)
  }
}

extension CallChange {
  fileprivate var order: String {
    let strictness = Access.allCases.firstIndex { $0.rawValue == after } ?? 0
    let parts = [
      isRegistered ? "0" : "1", "\(strictness)", destination.label, sourcePeer, source.label, upstream?.label ?? "",
    ]
    return parts.joined(separator: " ")
  }
}

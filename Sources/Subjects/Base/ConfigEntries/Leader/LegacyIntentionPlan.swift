import Model

/// The commands of releases before 1.9 that turn one set of intentions into another. A pure core.
///
/// Each command changes one intention. Denials are written first and deleted last, so that the steps in between do not
/// allow a call that both sets deny. The exception is the moment in which a new ID takes over a source and destination.
struct LegacyIntentionPlan {
  private(set) var requests: [IntentionRequest] = []
  private let datacenter: String
  /// The intentions after the requests so far, by ID.
  private var stored: [String: Intention] = [:]
  /// Their IDs by source and destination, which are unique.
  private var holders: [[String]: String] = [:]

  init(from before: [Intention], to after: [Intention], datacenter: String) {
    self.datacenter = datacenter
    for intention in before { store(intention) }
    let kept = Set(after.map(\.id))
    let gone = before.filter { !kept.contains($0.id) }
    for intention in after where intention.action == Intention.deny { write(intention) }
    for intention in gone where intention.action != Intention.deny { delete(intention.id) }
    for intention in after where intention.action != Intention.deny { write(intention) }
    for intention in gone { delete(intention.id) }
  }

  private mutating func write(_ intention: Intention) {
    guard stored[intention.id]?.hash != intention.hash else { return }
    if let holder = holders[intention.ends], holder != intention.id { delete(holder) }
    add(stored[intention.id] == nil ? .create : .update, intention)
    store(intention)
  }

  private mutating func delete(_ id: String) {
    guard let old = stored.removeValue(forKey: id) else { return }
    holders[old.ends] = nil
    add(.delete, old)
  }

  private mutating func store(_ intention: Intention) {
    if let old = stored.updateValue(intention, forKey: intention.id) { holders[old.ends] = nil }
    holders[intention.ends] = intention.id
  }

  private mutating func add(_ op: IntentionOp, _ intention: Intention) {
    var request = IntentionRequest()
    request.datacenter = datacenter
    request.op = op.rawValue
    request.intention = intention
    requests.append(request)
  }
}

extension Intention {
  fileprivate var ends: [String] { [sourceName.folded, destinationName.folded] }
}

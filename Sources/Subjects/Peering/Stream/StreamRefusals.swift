/// The resources of a stream that either side refuses at present.
struct StreamRefusals {
  enum Direction: String {
    case incoming = "imported"
    case outgoing = "exported"
  }

  /// More would tell an operator nothing new.
  private static let reasonsMax = 64
  /// Bounds what a peer that never answers can make this side remember.
  private static let unansweredMax = 200_000

  private struct Resource: Hashable {
    var id: String
    var direction: Direction
  }

  private var reasons: [Resource: String] = [:]
  /// The ids of sent resources, by nonce.
  private var unanswered: [String: String] = [:]

  var first: String? { reasons.values.min() }

  mutating func sent(_ response: PeerMessage.Response) {
    if unanswered.count >= Self.unansweredMax { unanswered = [:] }
    unanswered[response.nonce] = response.label
  }

  /// The id of the resource that was sent with this nonce.
  mutating func answered(_ nonce: String) -> String? { unanswered.removeValue(forKey: nonce) }

  /// Forgets the services that a new list no longer names.
  mutating func keep(only services: [String], _ direction: Direction) {
    if reasons.isEmpty { return }
    let kept = Set(services.flatMap { [$0, $0 + proxySuffix] } + ResourceType.allCases.compactMap(\.onlyID))
    reasons = reasons.filter { $0.key.direction != direction || kept.contains($0.key.id) }
  }

  /// - Parameter reason: nil if the resource was accepted.
  /// - Returns: whether that is news.
  mutating func record(_ reason: String?, for id: String, _ direction: Direction) -> Bool {
    if reason == nil, reasons.isEmpty { return false }
    let key = Resource(id: id, direction: direction)
    guard reasons[key] != reason, reasons[key] != nil || reasons.count < Self.reasonsMax else { return false }
    reasons[key] = reason
    return true
  }
}

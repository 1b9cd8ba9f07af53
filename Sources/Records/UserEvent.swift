/// An event broadcast to all agents of a datacenter, or to those that match its filters.
public struct UserEvent: Record {
  public var id = ""
  public var name = ""
  public var payload = Bytes()
  /// A regular expression that node names must match; "" for all nodes.
  public var nodeFilter = ""
  /// A regular expression that one of the agent's services must match.
  public var serviceFilter = ""
  /// A regular expression that a tag of that service must match.
  public var tagFilter = ""
  public var version = 1
  /// The Lamport time at which it was sent; 0 until then.
  public var lamportTime: UInt64 = 0

  public init() {}

  public static let schema = Schema<UserEvent>("agent.UserEvent") {
    $0.field("ID", \.id)
    $0.field("Name", \.name)
    $0.field("Payload", \.payload)
    $0.field("NodeFilter", \.nodeFilter)
    $0.field("ServiceFilter", \.serviceFilter)
    $0.field("TagFilter", \.tagFilter)
    $0.field("Version", \.version)
    $0.field("LTime", \.lamportTime)
  }

  /// The index of a response whose newest event has this id: the XOR of the id's halves. It detects changes but does
  /// not order them.
  public static func index(ofID id: String) -> UInt64 {
    let digits = id.filter { $0 != "-" }
    guard digits.utf8.count == 32 else { return 0 }
    return (UInt64(digits.prefix(16), radix: 16) ?? 0) ^ (UInt64(digits.suffix(16), radix: 16) ?? 0)
  }
}

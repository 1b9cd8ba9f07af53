import Model

/// Who has used an agent's HTTP API in the last five to ten minutes, and its last slow requests.
public struct RequestReport: Record {
  public struct Client: Record {
    /// "" for a Unix socket.
    public var address = ""
    public var accessorID = ""
    public var method = ""
    public var route = ""
    public var requests = 0
    public var slow = 0
    /// With status 429.
    public var refused = 0

    public init() {}

    public static let schema = Schema<Client>("RequestClient") {
      $0.field("Address", \.address)
      $0.field("AccessorID", \.accessorID)
      $0.field("Method", \.method)
      $0.field("Route", \.route)
      $0.field("Requests", \.requests)
      $0.field("Slow", \.slow)
      $0.field("Refused", \.refused)
    }
  }

  public struct SlowRequest: Record {
    /// When it ended.
    public var time = Timestamp()
    public var duration = GoDuration.zero
    public var client = ""
    public var accessorID = ""
    public var method = ""
    public var path = ""

    public init() {}

    public static let schema = Schema<SlowRequest>("SlowRequest") {
      $0.field("Time", \.time)
      $0.field("Duration", \.duration, .durationText)
      $0.field("Address", \.client)
      $0.field("AccessorID", \.accessorID)
      $0.field("Method", \.method)
      $0.field("Path", \.path)
    }
  }

  public var clients: [Client] = []
  /// Newest first.
  public var slow: [SlowRequest] = []

  public init() {}

  public static let schema = Schema<RequestReport>("RequestReport") {
    $0.field("Clients", \.clients, .neverNil)
    $0.field("Slow", \.slow, .neverNil)
  }
}

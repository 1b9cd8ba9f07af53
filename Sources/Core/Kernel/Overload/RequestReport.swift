import Model

/// The clients of an agent's HTTP API in the last five to ten minutes, and its most recent slow requests.
package struct RequestReport: Record {
  package struct Client: Record {
    /// "" for a Unix socket.
    package var address = ""
    package var accessorID = ""
    package var method = ""
    package var route = ""
    package var requests = 0
    package var slow = 0
    /// With status 429.
    package var refused = 0

    package init() {}

    package static let schema = Schema<Client>("RequestClient") {
      $0.field("Address", \.address)
      $0.field("AccessorID", \.accessorID)
      $0.field("Method", \.method)
      $0.field("Route", \.route)
      $0.field("Requests", \.requests)
      $0.field("Slow", \.slow)
      $0.field("Refused", \.refused)
    }
  }

  package struct SlowRequest: Record {
    /// When it ended.
    package var time = Timestamp()
    package var duration = GoDuration.zero
    package var client = ""
    package var accessorID = ""
    package var method = ""
    package var path = ""

    package init() {}

    package static let schema = Schema<SlowRequest>("SlowRequest") {
      $0.field("Time", \.time)
      $0.field("Duration", \.duration, .durationText)
      $0.field("Address", \.client)
      $0.field("AccessorID", \.accessorID)
      $0.field("Method", \.method)
      $0.field("Path", \.path)
    }
  }

  package var clients: [Client] = []
  /// Newest first.
  package var slow: [SlowRequest] = []

  package init() {}

  package static let schema = Schema<RequestReport>("RequestReport") {
    $0.field("Clients", \.clients, .neverNil)
    $0.field("Slow", \.slow, .neverNil)
  }
}

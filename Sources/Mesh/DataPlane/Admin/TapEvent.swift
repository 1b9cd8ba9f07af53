package import Model

/// A finished request or TCP connection. Queries, headers and bodies are left out, because they may hold secrets.
package struct TapEvent: Record {
  package var time = Timestamp()
  package var proxy = ""
  package var source = ""
  package var destination = ""
  package var instance = ""
  /// "" for a TCP connection.
  package var method = ""
  package var path = ""
  package var status = 0
  package var duration = GoDuration.zero
  package var failure = ""

  package init() {}

  package static let schema = Schema<TapEvent>("TapEvent") {
    $0.field("Time", \.time)
    $0.field("Proxy", \.proxy)
    $0.field("Source", \.source)
    $0.field("Destination", \.destination)
    $0.field("Instance", \.instance, .omitEmpty)
    $0.field("Method", \.method, .omitEmpty)
    $0.field("Path", \.path, .omitEmpty)
    $0.field("Status", \.status, .omitEmpty)
    $0.field("Duration", \.duration, .durationText)
    $0.field("Failure", \.failure, .omitEmpty)
  }
}

package import Model
import Synchronization

/// The calls from one service to another that a denial in audit mode would have blocked.
package struct AuditedCall: Record {
  /// The attributes of a request that the permissions of an intention can match.
  package struct Request: Record {
    /// The HTTP method; "" for a method that no permission can match.
    package var method = ""
    /// The path without the query string. "" stands for all unlisted paths: those that are too many, too long or not
    /// printable.
    package var path = ""

    package init() {}

    package init(method: String, target: String) {
      let path = target.utf8.prefix { $0 != UInt8(ascii: "?") && $0 != UInt8(ascii: "#") }
      guard path.first == UInt8(ascii: "/"), path.count <= AuditedCall.textBytesMax,
        path.allSatisfy({ (0x21...0x7E).contains($0) })
      else { return }
      self.path = String(decoding: path, as: UTF8.self)
      if httpMethods.contains(method) { self.method = method }
    }

    /// Whether a permission can allow this request without allowing others.
    package var canBeNamed: Bool { !method.isEmpty && !path.isEmpty }

    package static let schema = Schema<Request>("AuditedRequest") {
      $0.field("Method", \.method)
      $0.field("Path", \.path)
    }
  }

  package static let requestsMax = 64
  /// The maximum length of a path or a name, in bytes.
  package static let textBytesMax = 512

  // These fields have the same meaning as in `Intention`.
  private var sourceName = ""
  private var sourceNS = Scope.defaultName
  private var sourcePartition = ""
  package var sourcePeer = ""
  private var destinationName = ""
  private var destinationNS = Scope.defaultName
  private var destinationPartition = ""
  /// The number of connections or requests. A connection that is still open may not be counted yet.
  package var count: UInt64 = 0
  package var first = Timestamp()
  package var last = Timestamp()
  /// The distinct requests; empty unless the destination's intentions have permissions.
  package var requests: [Request] = []

  package init() {}

  package init(from source: ServiceName, peer: String = "", to destination: ServiceName) {
    sourceName = source.name
    sourceNS = source.namespace
    // An intention names the service of a peer without its partition.
    sourcePartition = peer.isEmpty ? source.scope.partitionOrEmpty : ""
    sourcePeer = peer
    destinationName = destination.name
    destinationNS = destination.namespace
    destinationPartition = destination.scope.partitionOrEmpty
  }

  package var source: ServiceName {
    ServiceName(sourceName, in: Scope(namespace: sourceNS, partition: sourcePartition))
  }
  package var destination: ServiceName {
    ServiceName(destinationName, in: Scope(namespace: destinationNS, partition: destinationPartition))
  }

  /// Equal for calls with the same source and destination.
  package var ends: [String] {
    [destinationPartition, destinationNS, destinationName, sourcePeer, sourcePartition, sourceNS, sourceName]
  }

  /// Whether the source and the destination are single services with names of a reasonable length.
  package var isValid: Bool {
    ends.allSatisfy { $0.utf8.count <= Self.textBytesMax && !$0.contains("*") } && !sourceName.isEmpty
      && !destinationName.isEmpty
  }

  /// Merges other calls that have the same source and destination.
  package mutating func add(_ other: AuditedCall) {
    count = count.addingReportingOverflow(other.count).overflow ? .max : count + other.count
    first = first.isUnset ? other.first : min(first, other.first)
    last = max(last, other.last)
    for given in other.requests where !requests.contains(given) {
      let request = requests.count < Self.requestsMax ? Request(method: given.method, target: given.path) : Request()
      if !requests.contains(request) { requests.append(request) }
    }
  }

  package static let schema = Schema<AuditedCall>("AuditedCall") {
    $0.field("SourceName", \.sourceName)
    $0.field("SourceNS", \.sourceNS)
    $0.field("SourcePartition", \.sourcePartition, .omitEmpty)
    $0.field("SourcePeer", \.sourcePeer, .omitEmpty)
    $0.field("DestinationName", \.destinationName)
    $0.field("DestinationNS", \.destinationNS)
    $0.field("DestinationPartition", \.destinationPartition, .omitEmpty)
    $0.field("Count", \.count)
    $0.field("First", \.first)
    $0.field("Last", \.last)
    $0.field("Requests", \.requests, .omitEmpty)
  }
}

/// Audited calls, aggregated by source and destination.
package struct AuditedCalls: Sendable {
  /// The maximum number of pairs, since a peered cluster can invent any number of identities.
  package static let countMax = 4096

  private var byEnds: [[String]: AuditedCall] = [:]

  package init() {}

  package var all: [AuditedCall] { byEnds.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value) }

  /// Adds a call, unless it is invalid or would exceed `countMax`.
  package mutating func add(_ call: AuditedCall) {
    let ends = call.ends
    guard byEnds[ends] != nil || (byEnds.count < Self.countMax && call.isValid) else { return }
    byEnds[ends, default: AuditedCall(from: call.source, peer: call.sourcePeer, to: call.destination)].add(call)
  }
}

/// The audited calls that an agent has received since its last report.
package final class AuditJournal: Sendable {
  private let byToken = Mutex<[String: AuditedCalls]>([:])
  private let blindSpots = Mutex<[[String]: (spot: AuditBlindSpot, token: String)]>([:])

  package init() {}

  /// - Parameter token: a token with write access to the destination. The servers verify this again.
  package func note(_ call: AuditedCall, token: String) {
    byToken.withLock { byToken in
      // Without ACLs, any text passes as a token.
      if byToken.count < AuditedCalls.countMax || byToken[token] != nil {
        byToken[token, default: AuditedCalls()].add(call)
      }
    }
  }

  /// - Parameter token: the proxy's token, which has write access to the destination.
  package func note(_ spot: AuditBlindSpot, token: String) {
    let key = [spot.destination.scope.description, spot.destination.name, spot.cause.rawValue]
    blindSpots.withLock { if $0[key]?.spot.until ?? Timestamp() <= spot.until { $0[key] = (spot, token) } }
  }

  /// Removes and returns the blind spots.
  package func takeBlindSpots() -> [(spot: AuditBlindSpot, token: String)] {
    Array(blindSpots.withLock { exchange(&$0, with: [:]) }.values)
  }

  /// Removes and returns the calls, by token.
  package func take() -> [String: AuditedCalls] { byToken.withLock { exchange(&$0, with: [:]) } }
}

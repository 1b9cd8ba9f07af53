import Model
import ProconsulBaseSubjects

/// Searches local and imported instances. An instance matches if every search word occurs in its name, ID, address,
/// tags or metadata.
struct InstanceSearch {
  static let textBytesMax = 256
  private static let matchesMax = 50

  private let words: [[UInt8]]

  init(_ text: String) { words = text.utf8.map(\.asciiLowercased).split(separator: UInt8(ascii: " ")).map(Array.init) }

  func matches(among instances: [ServiceInstance]) -> [InstanceMatch] {
    var matches: [InstanceMatch] = []
    for instance in instances where matches.count < Self.matchesMax {
      if let match = match(instance) { matches.append(match) }
    }
    return matches
  }

  private func match(_ instance: ServiceInstance) -> InstanceMatch? {
    let service = instance.service.value
    let host = service.address.isEmpty ? instance.node.value.address : service.address
    let address = "\(host.contains(":") ? "[\(host)]" : host):\(service.defaultPort)"
    let labels = service.tags + service.meta.map { "\($0.key)=\($0.value)" }
    let texts = [service.service, service.id, address] + labels
    guard words.allSatisfy({ word in texts.contains { Self.occurs(word, in: $0) } }) else { return nil }
    return InstanceMatch(
      node: instance.node.value.node, id: service.id, service: service.service, address: address,
      peer: instance.node.value.peerName, scope: service.scope,
      labels: labels.filter { label in words.contains { Self.occurs($0, in: label) } })
  }

  /// Ignores the case of ASCII letters without allocating, since it runs for every text of every instance.
  private static func occurs(_ word: [UInt8], in text: String) -> Bool {
    var text = text
    return text.withUTF8 { bytes in
      stride(from: 0, through: bytes.count - word.count, by: 1).contains { start in
        word.indices.allSatisfy { word[$0] == bytes[start + $0].asciiLowercased }
      }
    }
  }
}

/// An instance that a search has found.
struct InstanceMatch: Record {
  var node = ""
  var id = ""
  var service = ""
  /// With its port.
  var address = ""
  var peer = ""
  var scope = Scope.default
  /// The tags and the metadata (`key=value`) that match.
  var labels: [String] = []

  static let schema = Schema<InstanceMatch>("InstanceMatch") {
    $0.field("Node", \.node)
    $0.field("ID", \.id)
    $0.field("Service", \.service)
    $0.field("Address", \.address)
    $0.field("PeerName", \.peer, .omitEmpty)
    $0.scope(\.scope)
    $0.field("Labels", \.labels)
  }
}

import Model
import ProconsulDNS

extension DNSMessage {
  /// Agents cut longer lists of records off at a size that differs between releases.
  private static let answersMax = 200

  /// The parts of a response that do not depend on chance or on recursors, for `AnswerComparison`.
  func comparable(_ settings: DNSSettings) -> Dynamic {
    let code = Dynamic.int(Int64(header.flags.responseCode.rawValue))
    let own = answers.filter { record in questions.contains { $0.name.isEqual(to: record.name) } }
    // A limited response has a random choice of the instances.
    let limit = settings.aRecordLimit > 0 ? min(settings.aRecordLimit, Self.answersMax) : Self.answersMax
    guard own.count < limit, !header.flags.contains(.truncated) else { return ["ResponseCode": code] }
    let zone = (try? DNSName(settings.domain)) ?? .root
    // An instance's address may be the name of another service, which has its own questions.
    let addresses = additionals.filter {
      [.a, .aaaa].contains($0.type) && $0.name.isWithin(zone) && !$0.name.description.contains(".service.")
    }
    return [
      "ResponseCode": code, "Answer": Self.list(own.map(\.comparable)), "TTL": Self.list(own.map { "\($0.ttl)" }),
      "Additional": Self.list(addresses.map(\.comparable)),
    ]
  }

  private static func list(_ texts: [String]) -> Dynamic { .array(Set(texts).sorted().map { .string($0) }) }
}

extension DNSRecord {
  fileprivate var comparable: String {
    // Of several instances with a host name, a response has a random one.
    "\(name) \(type) \(type == .cname ? "" : String(describing: data))"
  }
}

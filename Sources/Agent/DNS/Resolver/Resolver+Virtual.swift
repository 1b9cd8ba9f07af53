import Model

extension Resolver {
  /// Answers `[<port>.]<service>.virtual`. A name without an address has no records, but is no error.
  mutating func resolveVirtual(
    _ service: String, port: String?, _ place: CatalogPlace, _ question: DNSQuestion
  ) -> DNSResponseCode {
    guard case .virtualAddress(let own?) = find(.virtualAddress(service: service, place)) else { return .noError }
    let wantsIPv6 = configuration.settings.isDualStack && (question.type == .aaaa || question.type == .any)
    let addresses =
      port == nil && !wantsIPv6
      ? [own] : virtualAddresses(of: service, in: place.scope, port: port, withIPv6: wantsIPv6)
    for address in addresses where question.type.asks(for: address) {
      draft.append(AnswerRecord(owner: .question, ttl: configuration.nodeTTL, data: .address(address)))
    }
    return .noError
  }

  private mutating func virtualAddresses(of service: String, in scope: Scope, port: String?, withIPv6: Bool)
    -> [DNSAddress]
  {
    guard
      case .allVirtualAddresses(var assigned, let ports) = find(.allVirtualAddresses(service: service, scope: scope))
    else {
      return []
    }
    // A service without named ports ignores the labels before its name.
    if let port, !ports.isEmpty { assigned = ports[port] ?? [] }
    let ipv6 = withIPv6 ? VirtualAddressRange.ipv6(of: assigned)?.description : nil
    return [assigned.first, ipv6].compactMap { $0.flatMap { DNSAddress($0) } }
  }
}

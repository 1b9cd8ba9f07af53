import Model
import ProconsulBaseSubjects
import ProconsulChecks

/// A request to the catalog with the revisions of its entries.
struct SyncWrite: Sendable, Equatable {
  enum Request: Sendable, Equatable {
    case register(RegisterRequest)
    case deregister(DeregisterRequest)
  }

  var request: Request
  /// The request to send if the servers deny the first one.
  var fallback: Request?
  var token: String
  /// The token of `fallback`; nil for the same.
  var fallbackToken: String?
  var revisions: [String: UInt64]
  /// The service whose Envoy extensions and JSON options `fallback` omits, if any.
  var serviceWithoutCode: String?
}

extension LocalState {
  /// The request that executes `action` with the current state; nil if there is nothing left to do.
  func write(for action: SyncAction, tokens: AgentTokens) -> SyncWrite? {
    let revisions = revisions(of: action)
    // Tokens of services are often deleted before the services. The agent's own token may change everything on its node.
    func removal(_ request: DeregisterRequest, _ own: String) -> SyncWrite {
      let request = SyncWrite.Request.deregister(request)
      guard !own.isEmpty, own != tokens.node else {
        return SyncWrite(request: request, token: tokens.node, revisions: revisions)
      }
      return SyncWrite(
        request: request, fallback: request, token: own, fallbackToken: tokens.node, revisions: revisions)
    }
    switch action {
    case .updateNode:
      return SyncWrite(
        request: .register(registerRequest(skipNodeUpdate: false)), token: tokens.node, revisions: revisions)
    case .registerService(let id, let checkIDs):
      guard let entry = service(id),
        !entry.sync.isInSync || checkIDs.contains(where: { check($0)?.sync.isInSync == false })
      else { return nil }
      var request = registerRequest(skipNodeUpdate: isNodeInSync)
      request.service = entry.service.forCatalog
      request.checks = checkIDs.compactMap { check($0)?.check }
      var write = SyncWrite(
        request: .register(request), token: tokens.token(entry.token, entry.origin), revisions: revisions)
      // Configuration files and earlier releases may register these without `mesh:write`. The proxy gets them from this
      // agent; its downstreams only need to find the instance.
      if !entry.service.proxyCode.isEmpty {
        request.service = request.service?.withoutProxyCode
        write.fallback = .register(request)
        write.serviceWithoutCode = id
      }
      return write
    case .registerCheck(let id):
      guard let entry = check(id), !entry.sync.isInSync else { return nil }
      var request = registerRequest(skipNodeUpdate: isNodeInSync)
      request.checks = [entry.check]
      var write = SyncWrite(
        request: .register(request), token: tokens.token(entry.token, entry.origin), revisions: revisions)
      // Send the check without its service, for which the catalog may have newer data. The service is included only if it is
      // missing in the catalog.
      if let service = service(entry.check.serviceID)?.service {
        request.service = service.forCatalog
        write.fallback = .register(request)
      }
      return write
    case .deregisterService(let id, _):
      guard let entry = services[id], entry.sync.isDeleted else { return nil }
      var request = DeregisterRequest()
      request.node = node.name
      request.serviceID = id
      return removal(request, entry.token)
    case .deregisterCheck(let id):
      guard let entry = checks[id], entry.sync.isDeleted else { return nil }
      var request = DeregisterRequest()
      request.node = node.name
      request.checkID = id
      return removal(request, entry.token)
    }
  }

  private func registerRequest(skipNodeUpdate: Bool) -> RegisterRequest {
    var request = RegisterRequest()
    request.id = node.id
    request.node = node.name
    request.address = node.address
    request.taggedAddresses = node.taggedAddresses
    request.nodeMeta = node.meta
    request.locality = node.locality
    request.skipNodeUpdate = skipNodeUpdate
    return request
  }
}

extension NodeService {
  /// Without the virtual IPs that the servers assign.
  fileprivate var forCatalog: NodeService {
    var copy = self
    copy.forgetVirtualAddresses()
    return copy
  }
}

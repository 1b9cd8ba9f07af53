import Model
import NIOCore
import ProconsulACL
import ProconsulKernel
import ProconsulRaft
import ProconsulServer
import ProconsulStore

// Forwarding of requests to the primary datacenter, and the tokens that may leave this datacenter.

extension ClusterBackend {
  /// The query to send to the primary datacenter instead; nil if this datacenter answers it.
  func forPrimary<Query: ReadQuery>(_ query: Query, _ options: QueryOptions) -> (query: Query, options: QueryOptions)? {
    guard let secondary = server?.secondary, isOwn(options.datacenter) else { return nil }
    var here = secondary.view(in: options.scope)
    here.token = options.token
    guard let redirected = query.forPrimary(here) else { return nil }
    var options = options
    options.datacenter = secondary.primary.name
    return (redirected, options)
  }

  /// The datacenter that executes a write: the requested one, or the primary.
  func executingDatacenter<Request: WriteRequest>(of request: Request, in scope: Scope, _ datacenter: String)
    throws(ServerError) -> String
  {
    guard let secondary = server?.secondary, isOwn(datacenter), request.isForwardedToPrimary(secondary.view(in: scope))
    else {
      try requireSupport(for: request, in: datacenter)
      return datacenter
    }
    if let obstacle = server?.members.obstacle(to: request.forwardedFeatures, inPrimary: secondary.primary.name) {
      throw .invalid(obstacle)
    }
    return secondary.primary.name
  }

  /// Our own leader checks a write itself, but Consul's would drop what it does not know.
  private func requireSupport(for request: some WriteRequest, in datacenter: String) throws(ServerError) {
    guard let members, members.hasConsulServers, isOwn(datacenter) else { return }
    if let obstacle = members.obstacle(to: request.forwardedFeatures, ledBy: server?.raft.leader?.id) {
      throw .invalid(obstacle)
    }
  }

  // MARK: requests that arrived as bytes

  /// - Returns: whether the target datacenter or the token has changed.
  func redirect<Query: ReadQuery>(_ type: Query.Type, _ request: inout Query.Request, in scope: Scope) -> Bool {
    guard server?.secondary != nil, isOwn(request.datacenter) else {
      return !isOwn(request.datacenter) && redact(&request.options.token, from: request.datacenter)
    }
    return redirectInSecondary(type, &request, in: scope)
  }

  /// Not inlined: each generic type in a function costs a lookup at its start, also on paths that do not use it.
  @inline(never)
  private func redirectInSecondary<Query: ReadQuery>(
    _ type: Query.Type, _ request: inout Query.Request, in scope: Scope
  ) -> Bool {
    let options = request.options.queryOptions(in: scope, datacenter: request.datacenter)
    guard let query = try? Query(request: request), let (redirected, remoteOptions) = forPrimary(query, options) else {
      return false
    }
    let given = request.options
    request = redirected.request
    request.options = given
    request.datacenter = remoteOptions.datacenter
    _ = redact(&request.options.token, from: request.datacenter)
    return true
  }

  func redirect<Request: WriteRequest>(_ type: Request.Type, _ request: inout Request.Request, in scope: Scope)
    throws(ServerError) -> Bool
  {
    guard server?.secondary != nil, isOwn(request.datacenter) else { return redactToken(&request) }
    guard let write = try? Request(request: request) else { return false }
    let executingDatacenter = try executingDatacenter(of: write, in: scope, request.datacenter)
    if isOwn(executingDatacenter) { return false }
    request.datacenter = executingDatacenter
    _ = redactToken(&request)
    return true
  }

  func redactToken(_ request: inout some RPCWriteRequest) -> Bool { redact(&request.token, from: request.datacenter) }

  private func redact(_ token: inout String, from datacenter: String) -> Bool {
    if server == nil || isOwn(datacenter) || token.isEmpty { return false }
    let outgoing = tokenForOtherDatacenter(token)
    if outgoing == token { return false }
    token = outgoing
    return true
  }

  // MARK: tokens

  /// The token for another datacenter. Local tokens are invalid there and must not be disclosed.
  func tokenForOtherDatacenter(_ token: String) -> String {
    let isLocal = server?.store.current.aclTokenRow(secret: Secret(token))?.value.local ?? false
    return isLocal ? "" : token
  }
}

/// Enforces intentions on a request. It is in every chain, because the policy belongs to the connection and can change
/// while that is open.
struct RBACFilter: HTTPFilter {
  let worker: Worker

  func apply(to request: Head, context: inout FilterContext) -> FilterStatus {
    guard let policy = context.policy else { return .next }
    guard policy.allows(request, claims: context.claims) else {
      worker.countRejection(.denied)
      return .stop(.reject(.denied))
    }
    if let call = policy.auditedCall(request, claims: context.claims, isNew: true) { worker.shared.note(call) }
    context.info.authorized = (request.authority, context.claims)
    return .next
  }
}

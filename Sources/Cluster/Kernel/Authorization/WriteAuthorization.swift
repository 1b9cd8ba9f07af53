import Model
import ProconsulAuthorization

/// The right that a change needs because of one record that it creates, changes or removes: to write that record, by the name
/// that it has, or is to have.
package struct RequiredPermission: Sendable, Equatable {
  package var permission: Permission
  /// The right to what the record is a part of, where that is enough as well.
  package var alternative: Permission?
  /// Whether the record is there already and the request does not name it. Who may not change it is not told what it is.
  package var isHidden = false

  package init(_ permission: Permission, or alternative: Permission? = nil, isHidden: Bool = false) {
    self.permission = permission
    self.alternative = alternative
    self.isHidden = isHidden
  }
}

extension WriteRequest {
  /// The change as the token of the request may make it. Whoever carries changes out begins here: whatever a change touches,
  /// and however it came, its records are asked for in this one place.
  ///
  /// - Throws: what `prepare` throws; `ServerError.denied` or `.permissionDenied` for a token without a right to some record.
  package func authorised(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Reply> {
    let write = try prepare(context)
    return Self.authorisesItself ? write : try write.authorised(context)
  }
}

extension PreparedWrite {
  fileprivate func authorised(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Reply> {
    switch self {
    case .immediate: return self
    case .command(let command, _):
      try context.requirePermissions(of: command)
      return self
    case .asynchronous(let begin):
      return .asynchronous { completion in
        begin { result in
          completion(
            result.flatMap { write in
              var context = context
              context.state = context.current()
              return Result { () throws(ServerError) in try write.authorised(context) }
            })
        }
      }
    }
  }
}

extension WriteContext {
  fileprivate func requirePermissions(of command: Command) throws(ServerError) {
    guard let reader = try reader(), !reader.isUnlimited else { return }
    for required in command.body.requiredPermissions(in: state) { try reader.require(required) }
  }
}

extension Reader {
  fileprivate func require(_ required: RequiredPermission) throws(ServerError) {
    guard let refusal = refusal(of: required.permission) else { return }
    if let alternative = required.alternative, allows(alternative) { return }
    throw required.isHidden ? .permissionDenied("") : .denied(refusal)
  }
}

import Model
import ProconsulAuthorization
import ProconsulStore

/// The permission needed for one record that a command creates, changes or deletes: write access under the record's
/// current or new name.
package struct RequiredPermission: Sendable, Equatable {
  package var permission: Permission
  /// A permission on the record's parent that is also sufficient.
  package var alternative: Permission?
  /// Whether the record exists and the request does not name it. A denial then must not reveal its name.
  package var isHidden = false
  /// The namespace in which the permission is needed; nil for the namespace of the command.
  package var scope: Scope?

  package init(
    _ permission: Permission, in scope: Scope? = nil, or alternative: Permission? = nil, isHidden: Bool = false
  ) {
    self.permission = permission
    self.alternative = alternative
    self.isHidden = isHidden
    self.scope = scope
  }
}

extension WriteRequest {
  /// Prepares the write and checks the token's permission for every record that it affects. All writes start here,
  /// whichever interface received them.
  ///
  /// - Throws: what `prepare` throws; `ServerError.denied` or `.permissionDenied` if a permission is missing.
  package func authorized(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Reply> {
    if !Self.isNamespaced {
      let scope = context.state.scope
      guard scope.isDefault || (Self.isPartitioned && scope.isDefaultNamespace) else {
        throw .notNamespaced(Self.method)
      }
    } else if !Self.isOpenToOutsiders, context.state.tables.hasNamespaces || !context.state.scope.isDefault {
      try context.reader()?.requireMembership()
    }
    let write = try prepare(context)
    return Self.authorizesItself ? write : try write.authorized(context)
  }
}

extension PreparedWrite {
  fileprivate func authorized(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Reply> {
    switch self {
    case .immediate: return self
    case .command(let command, _):
      if let scope = command.chosenScope {
        try context.in(scope).requirePermissions(of: command)
      } else {
        try context.requirePermissions(of: command)
      }
      return self
    case .asynchronous(let begin):
      return .asynchronous { completion in
        begin { result in
          completion(
            result.flatMap { write in
              var context = context
              context.state = context.current()
              return Result { () throws(ServerError) in try write.authorized(context) }
            })
        }
      }
    }
  }
}

extension WriteContext {
  fileprivate func requirePermissions(of command: Command) throws(ServerError) {
    guard let reader = try reader(), !reader.isUnlimited else { return }
    for required in command.body.requiredPermissions(in: state) {
      try (required.scope.map(reader.in) ?? reader).require(required)
    }
  }
}

extension Reader {
  fileprivate func require(_ required: RequiredPermission) throws(ServerError) {
    guard let refusal = refusal(of: required.permission) else { return }
    if let alternative = required.alternative, allows(alternative) { return }
    throw required.isHidden ? .permissionDenied("") : .denied(refusal)
  }
}

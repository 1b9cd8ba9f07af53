package import Model

/// Names the token of a login by its auth method's `TokenNameFormat`.
package enum TokenName {
  /// Longer names are cut: attributes come from the identity provider, and must not make a login fail.
  package static let charactersMax = 256

  /// - Throws: `AuthenticationError.setting` if the format does not parse, or names an attribute that the identity lacks.
  package static func of(_ identity: Identity, by method: ACLAuthMethod) throws(AuthenticationError) -> String {
    var variables = identity.variables
    variables["auth_method_type"] = method.type
    variables["auth_method_name"] = method.name
    do throws(Interpolation.Problem) {
      let name = try Interpolation(method.tokenNameFormat).text(InterpolationNames(variables: variables))
      return String(name.prefix(charactersMax))
    } catch {
      throw .setting("TokenNameFormat: \(error)")
    }
  }
}

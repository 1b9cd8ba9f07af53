import Model
import ProconsulAuthentication
import ProconsulAuthorization
import ProconsulHCL

/// Tokens, policies and auth methods, judged by the parsers that enforce them. No finding quotes a secret.
enum ACLRules {
  /// - Parameter token: an element of `GET /v1/acl/tokens`.
  static func findings(token: Dynamic) -> [Finding] {
    guard token["Legacy"] == true else { return [] }
    return [
      Finding(
        .critical, .acl, "Legacy tokens, which carry their own rules, are not supported.",
        remedy: "Give each a policy with Consul's \"acl token update -upgrade-legacy\", or delete it.",
        item: token["AccessorID"]?.string)
    ]
  }

  static func findings(policy: Dynamic) -> [Finding] {
    let item = "policy \(policy["Name"]?.string ?? "")"
    let text = policy["Rules"]?.string ?? ""
    do throws(RuleError) {
      _ = try PolicyRules(text)
    } catch {
      return [
        Finding(
          .critical, .acl, "Tokens with this policy would be denied everything: \(error)",
          remedy: "Correct its rules.", item: item)
      ]
    }
    let entries = (try? HCL.parse(Array(text.utf8)))?.entries ?? []
    guard entries.contains(where: { $0.key.lowercased() == "rules" }) else { return [] }
    return [
      Finding(
        .warning, .acl, "The rules are wrapped in Rules = …, where Consul ignores them. Proconsul grants them.",
        remedy: "Check that the tokens with this policy should have these permissions.", item: item)
    ]
  }

  static func findings(authMethod shown: Dynamic, bindingRules: [Dynamic]) -> [Finding] {
    let method: AuthMethod
    do {
      method = try AuthMethod(try ACLAuthMethod(from: shown, DecodingContext(.api)))
    } catch {
      return [.rejected(.acl, error, item: "auth method \(shown["Name"]?.string ?? "")")]
    }
    return bindingRules.compactMap { rule in
      do {
        try BindingRules.check(try ACLBindingRule(from: rule, DecodingContext(.api)), method.template)
        return nil
      } catch {
        return .rejected(.acl, error, item: "binding rule \(rule["ID"]?.string ?? "")")
      }
    }
  }
}

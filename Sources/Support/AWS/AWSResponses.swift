package import ProconsulCodec
package import ProconsulOutbound
import ProconsulXML

/// The signer of a request, according to AWS (`sts:GetCallerIdentity`).
package struct AWSCaller {
  package let name: AWSResourceName
  /// The unique ID of the role or user, which is never reused.
  package let id: String

  package init(xml: [UInt8]) throws(ProviderError) {
    guard let result = try XMLElement(response: xml).first("GetCallerIdentityResult"),
      let name = result["Arn"].flatMap({ AWSResourceName($0.text) }), let user = result["UserId"]?.text, !user.isEmpty
    else { throw .provider("failed to decode sts:GetCallerIdentity response") }
    self.name = name
    // `ID:SESSION` for an assumed role.
    id = String(user.prefix { $0 != ":" })
  }
}

/// The details of a role or user (`iam:GetRole`, `iam:GetUser`).
package struct AWSEntity {
  package let arn: String
  package let id: String
  package let path: String
  package let tags: StringMap

  package init(xml: [UInt8]) throws(ProviderError) {
    let answer = try XMLElement(response: xml)
    guard let entity = answer.first("Role") ?? answer.first("User"), let arn = entity["Arn"]?.text, !arn.isEmpty,
      let id = (entity["RoleId"] ?? entity["UserId"])?.text, !id.isEmpty
    else { throw .provider("failed to decode iam:GetRole or iam:GetUser response") }
    self.arn = arn
    self.id = id
    path = entity["Path"]?.text ?? ""
    var tags = StringMap()
    // Each member has a tag's name and value; incomplete members are skipped.
    for member in entity["Tags"]?.children ?? [] {
      if let key = member["Key"]?.text { tags[key] = member["Value"]?.text ?? "" }
    }
    self.tags = tags
  }
}

extension XMLElement {
  init(response body: [UInt8]) throws(ProviderError) {
    do throws(XMLError) { try self.init(xml: body) } catch { throw .provider(error.description) }
  }
}

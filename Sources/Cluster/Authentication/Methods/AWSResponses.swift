import Model

/// The signer of a request, according to AWS (`sts:GetCallerIdentity`).
struct AWSCaller {
  let name: AWSResourceName
  /// The unique ID of the role or user, which is never reused.
  let id: String

  init(xml: [UInt8]) throws(AuthenticationError) {
    guard let result = try XMLElement(xml: xml).first("GetCallerIdentityResult"),
      let name = result["Arn"].flatMap({ AWSResourceName($0.text) }), let user = result["UserId"]?.text, !user.isEmpty
    else { throw .provider("failed to decode sts:GetCallerIdentity response") }
    self.name = name
    // `ID:SESSION` for an assumed role.
    id = String(user.prefix { $0 != ":" })
  }
}

/// The details of a role or user (`iam:GetRole`, `iam:GetUser`).
struct AWSEntity {
  let arn: String
  let id: String
  let path: String
  let tags: StringMap

  init(xml: [UInt8]) throws(AuthenticationError) {
    let answer = try XMLElement(xml: xml)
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

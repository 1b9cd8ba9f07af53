import Basics
import Model
import ProconsulAWS
import ProconsulOutbound

/// `provider=aws`: running EC2 instances or ECS tasks with a tag.
struct AWSProvider: Provider {
  private enum Service: String, CaseIterable { case ec2, ecs }

  private let service: Service
  private let tag: (name: String, value: String)
  private let addressType: AddressType
  private let cluster: String?
  private let family: String?
  private let region: String?
  private let endpoint: String?
  private let keys: (id: String, secret: Secret, session: Secret)?

  init(_ settings: inout QuerySettings) throws(DiscoveryError) {
    service = try settings.choice("service", default: .ec2)
    guard let tag = try settings.tag("tag_key", "tag_value") else {
      throw DiscoveryError("tag_key and tag_value are missing: add them")
    }
    self.tag = tag
    region = settings.optional("region")
    guard region?.isName(allowing: "-") ?? true else {
      throw DiscoveryError("region is invalid: write a name such as eu-west-1")
    }
    endpoint = try settings.endpoint()
    // The signature covers the path.
    guard endpoint.flatMap({ WebAddress($0) })?.target.isEmpty ?? true else {
      throw DiscoveryError("endpoint has a path: write https://HOST[:PORT]")
    }
    let type: AddressType? = settings.optional("addr_type").map(AddressType.init(rawValue:)) ?? .privateIPv4
    addressType = type ?? .privateIPv4
    if type == nil { settings.warn("addr_type is none of private_v4, public_v4 and public_v6, so private_v4 is used") }
    if service == .ecs, addressType != .privateIPv4 { settings.warn("addr_type has no effect with service=ecs") }
    cluster = settings.optional("ecs_cluster")
    family = settings.optional("ecs_family")
    if service == .ec2, [cluster, family] != [nil, nil] {
      settings.warn("ecs_cluster and ecs_family have no effect without service=ecs")
    }
    let id = settings.secret("access_key_id")
    let secret = settings.secret("secret_access_key")
    let session = settings.secret("session_token")
    if let id, let secret {
      keys = (id.revealed, secret, session ?? Secret())
    } else {
      keys = nil
      if id ?? secret ?? session != nil {
        settings.warn("the credentials have no effect without both access_key_id and secret_access_key")
      }
    }
  }

  func addresses(_ lookup: Lookup) async throws -> [String] {
    let environment = try await AWSEnvironment(lookup)
    let region = if let given = self.region { given } else { try await environment.region() }
    let signer =
      if let keys {
        AWSRequestSigner(
          accessKeyID: keys.id, secretAccessKey: keys.secret, sessionToken: keys.session, region: region,
          endpoints: environment.endpoints)
      } else {
        try await environment.signer(region: region)
      }
    let url = endpoint ?? signer.endpoint(of: service.rawValue)
    let api = AWSAPI(lookup: lookup, signer: signer, service: service.rawValue, url: url.withoutFinalSlash + "/")
    switch service {
    case .ec2: return try await EC2Instances(api: api, tag: tag, addressType: addressType).addresses()
    case .ecs: return try await ECSTasks(api: api, tag: tag, cluster: cluster, family: family).addresses()
    }
  }
}

/// Makes signed requests for one service of AWS.
struct AWSAPI {
  let lookup: Lookup
  let signer: AWSRequestSigner
  let service: String
  let url: String

  func request(_ body: String, headers: [(name: String, value: String)] = []) -> OutboundRequest {
    // The response to a wrong signature repeats the signed headers.
    lookup.use(signer.sessionToken)
    return signer.request(body, to: url, service: service, headers: headers, now: lookup.host.now)
  }
}

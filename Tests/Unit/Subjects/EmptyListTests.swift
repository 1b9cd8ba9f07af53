import Model
import Testing

@testable import ProconsulACL
@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulTestSupport

/// Consul's agents show lists as they get them. What travels as nil is `null` there.
@Suite struct EmptyListTests {
  private func members(_ record: some Record) throws -> DynamicObject {
    guard case .object(let members) = try Dynamic(messagePack: record.messagePack) else { return DynamicObject() }
    return members
  }

  @Test func servicesWithoutTagsHaveAnEmptyList() throws {
    let response = CatalogServices.response([
      ServiceSummary(name: "db", tags: ["primary"]), ServiceSummary(name: "web", tags: []),
    ])
    let services = DynamicObject([("db", .array([.string("primary")])), ("web", .array([]))])
    #expect(try members(response)["Services"] == .object(services))
    #expect(CatalogServices.reply(response).map(\.tags) == [["primary"], []])
    #expect(try members(IndexedServices())["Services"] == .object(DynamicObject()))
  }

  @Test func answersThatListNothingHaveAnEmptyList() throws {
    let answers: [(any Record, String)] = [
      (IndexedNodes(), "Nodes"), (IndexedServiceNodes(), "ServiceNodes"), (IndexedCheckServiceNodes(), "Nodes"),
      (IndexedHealthChecks(), "HealthChecks"), (IndexedCoordinates(), "Coordinates"), (IndexedSessions(), "Sessions"),
      (IndexedPreparedQueries(), "Queries"), (IndexedIntentions(), "Intentions"), (IndexedNodeDump(), "Dump"),
      (TokenList.Response(), "Tokens"), (PolicyList.Response(), "Policies"), (RoleList.Response(), "Roles"),
      (AuthMethodList.Response(), "AuthMethods"), (BindingRuleList.Response(), "BindingRules"),
      (Session(), "NodeChecks"),
    ]
    for (answer, name) in answers {
      let list = try members(answer)[name]
      #expect(list == .array([]), "\(type(of: answer)).\(name)")
    }
    // The API has `null` here.
    #expect(try members(Session())["ServiceChecks"] == .null)
  }
}

import Model
import ProconsulAuthorization
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulKernel
@testable import ProconsulStore

/// A state that is changed as a leader does it, by whoever has the right.
final class World {
  /// How it is found out whether a change is allowed.
  enum Access {
    /// Everything is.
    case management
    case token(any Authorizer)
    /// Nobody asks for the records that the change touches, only for what the request says.
    case careless(any Authorizer)
  }

  private struct OneToken: AuthorizerResolver {
    let authorizer: any Authorizer
    func authorizer(for token: String) throws(AccessControlError) -> any Authorizer { authorizer }
  }

  let store = StateStore()
  private var index: UInt64 = 0
  private(set) var refusals = 0

  func write<Request: WriteRequest>(_ request: Request, _ access: Access) {
    var context = WriteContext(
      state: store.current, datacenter: "dc1", sessionTTLMinimum: .seconds(10),
      renewSession: { _ in true })
    context.current = { [store] in store.current }
    do throws(ServerError) {
      let write: PreparedWrite<Request.Reply>
      switch access {
      case .management: write = try request.authorized(context)
      case .token(let authorizer):
        context.access = RequestAuthorization("token", in: .default, OneToken(authorizer: authorizer))
        write = try request.authorized(context)
      case .careless(let authorizer):
        context.access = RequestAuthorization("token", in: .default, OneToken(authorizer: authorizer))
        write = try request.prepare(context)
      }
      guard case .command(let command, _) = write else { return }
      index += 1
      _ = store.apply(index: index, command)
    } catch {
      switch error {
      case .denied, .permissionDenied: refusals += 1
      default: break
      }
    }
  }
}

/// Random changes by random tokens: whatever is another afterwards belonged to somebody for whom the token may write.
@Suite struct OwnershipTests {
  /// A token that may do everything with one kind of things: what a check that was forgotten comes to.
  private struct Forgetful: Authorizer {
    let rules: CompiledRules
    let forgotten: RuleResource
    func allows(_ permission: Permission) -> Bool {
      permission.target.resource == forgotten || rules.allows(permission)
    }
  }

  private struct Outcome {
    var changes = 0
    var refusals = 0
    var trespass: String?
  }

  /// Goes on until somebody changes what is not theirs.
  private func run(
    seed: UInt64, steps: Int, _ access: (CompiledRules) -> World.Access
  ) -> Outcome {
    var writes = RandomWrites(seed: seed)
    let world = World()
    var outcome = Outcome()
    for step in 0..<steps {
      writes.change(world, .management)
      let before = Contents(world.store.current)
      let (rules, owner) = writes.policy()
      writes.change(world, access(rules))
      let difference = Difference(before, Contents(world.store.current), by: owner)
      outcome.changes += difference.changes
      if !difference.trespasses.isEmpty {
        outcome.trespass = "seed \(seed), step \(step): \(difference.trespasses) by \(owner)"
        break
      }
    }
    outcome.refusals = world.refusals
    return outcome
  }

  private func token(_ rules: CompiledRules) -> World.Access {
    .token(PolicyAuthorizer(accessorID: "accessor", rules: rules))
  }

  @Test(arguments: 1...6 as ClosedRange<UInt64>)
  func nobodyChangesWhatBelongsToOthers(seed: UInt64) {
    let outcome = run(seed: seed, steps: 300, token)
    #expect(outcome.trespass == nil)
    #expect(outcome.changes > 20 && outcome.refusals > 20, "\(outcome)")
  }

  @Test(arguments: [RuleResource.node, .service, .session, .key, .query, .intention, .mesh])
  func aForgottenCheckIsNoticed(resource: RuleResource) {
    let outcome = run(seed: 1, steps: 3000) { .token(Forgetful(rules: $0, forgotten: resource)) }
    #expect(outcome.trespass != nil)
  }

  @Test func aChangeWhoseRecordsNobodyAsksForIsNoticed() {
    let outcome = run(seed: 1, steps: 3000) { .careless(PolicyAuthorizer(accessorID: "", rules: $0)) }
    #expect(outcome.trespass != nil)
  }
}

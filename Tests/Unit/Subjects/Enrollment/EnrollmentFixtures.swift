import Model
import ProconsulCA
import ProconsulKernel
import ProconsulSubjectTestSupport

@testable import ProconsulEnrollment
@testable import ProconsulStore

extension Machine {
  init(_ node: String, secret: String? = nil, isServer: Bool = false, token: String = "") {
    self.init()
    self.node = node
    self.isServer = isServer
    nodeID = Identifier.derived(from: secret ?? node)
    secretHash = Secret(secret ?? node).digest
    joinTokenID = token
  }
}

extension EnrolledDatacenter {
  static let creation: Int64 = 1_800_000_000

  init(_ stage: EnrollmentStage) throws { try self.init(named: "dc1", stage, HostSetup(), now: Self.creation) }
}

extension Catalog {
  @discardableResult
  func enroll(_ change: (inout EnrollmentEdit) -> Void) -> CommandResult {
    var edit = EnrollmentEdit(store.current)
    change(&edit)
    return apply(Command(edit.change))
  }
}

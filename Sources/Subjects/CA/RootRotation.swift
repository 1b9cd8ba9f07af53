import Model
import ProconsulAuthorization
import ProconsulKernel

/// A step of the rotation that invalidates all leaf certificates. Agents renew their certificates between the steps.
package enum RootRotationStep: String, FieldChoice {
  /// The built-in provider creates a new root. The former roots stay trusted.
  case start
  /// Only the active root stays trusted.
  case finish
}

struct ConnectCARotate: DescribedWrite {
  static let method = "ConnectCA.Rotate"

  var step = RootRotationStep.start

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Void> {
    let authority = try context.requireAuthority()
    try context.require(.operatorWrite)
    return .work { [step] completion in authority.rotate(step, completion) }
  }

  typealias Response = RPCEmpty
  static let arguments = describe("RootRotationRequest") { $0.field("Step", \.write.step) }
}

package import Model
@testable package import ProconsulACL
@testable import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulStore

@testable import ProconsulSubjects

/// Short names for commands, and their coding with all subjects.
extension Command {
  package static func register(_ request: RegisterRequest) -> Command { Command(request) }
  package static func deregister(_ request: DeregisterRequest) -> Command { Command(request) }
  package static func kvs(_ request: KVSRequest) -> Command { Command(request) }
  package static func session(_ request: SessionRequest) -> Command { Command(request) }
  package static func tombstone(_ request: TombstoneRequest) -> Command { Command(request) }
  package static func preparedQuery(_ request: PreparedQueryRequest) -> Command { Command(request) }
  package static func txn(_ request: TxnRequest) -> Command { Command(request) }
  package static func autopilot(_ request: AutopilotSetConfigRequest) -> Command { Command(request) }
  package static func accessControl(_ request: AccessControlCommand) -> Command { Command(request) }
  package static func certificateAuthority(_ request: CARequest) -> Command { Command(request) }
  package static func intention(_ request: IntentionRequest) -> Command { Command(request) }
  package static func configEntry(_ request: ConfigEntryRequest) -> Command { Command(request) }
  package static func federationState(_ request: FederationStateRequest) -> Command { Command(request) }
  package static func systemMetadata(_ request: SystemMetadataRequest) -> Command { Command(request) }
  package static func manualAddresses(_ request: ServiceVirtualIP) -> Command { Command(request) }
  package static func leafIndex(_ request: CALeafRequest) -> Command { Command(request) }
  package static func coordinates(_ batch: [NodeCoordinate]) -> Command { Command(CoordinateBatch(batch)) }
  package static func ignored(type: UInt8) -> Command { Command(IgnoredCommand(type: type)) }

  package init(decoding bytes: some Collection<UInt8>, depthLimit: Int = Nesting.applied) throws(CommandError) {
    self = try Subjects.commands.decode(Array(bytes), depthLimit: depthLimit)
  }
}

extension LoggableCommand {
  package init(_ command: Command, format: DataFormat = .unnumbered) throws(CommandError) {
    try self.init(command, format: format, in: Subjects.commands)
  }
}

extension CommandResult {
  package static func transaction(_ response: TxnResponse) -> Self { .value(response) }
  package static func manualAddresses(_ outcome: ManualAddressOutcome) -> Self { .value(outcome) }
}

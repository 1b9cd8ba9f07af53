import Logging
import Model
import ProconsulAuthorization
import ProconsulStore

/// Raises the `DataFormat` of the state. A server that does not know the new format stops at this command.
package struct FormatRaise: Record, RecordCommand {
  /// A server of Consul that joins later receives a snapshot instead, and so keeps the number.
  package static let feature = LogFeature(name: "a data format number", consul: nil)
  package static let commandType = CommandType(54, feature: feature)

  private var number: UInt64 = 0

  package init() {}
  package init(to format: DataFormat) { number = format.number }

  package init(type: UInt8, _ body: inout CommandBody) throws(CommandError) {
    self = try body.decode()
    if let refusal = DataFormat(number).refusal(of: "the log") { throw .newerFormat(refusal) }
  }

  package func apply(to transaction: inout StateTransaction) -> CommandResult {
    transaction.bumpIndex(IndexName.dataFormat, to: number)
    return .done
  }

  package func log(_ result: CommandResult, index: UInt64, to logger: Logger) {
    logger.info("the datacenter has a new data format", metadata: ["format": "\(number)", "index": "\(index)"])
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(.operatorWrite)]
  }

  package static let schema = Schema<FormatRaise>("FormatRaise") { $0.field("Format", \.number) }
}

extension Tables {
  package var format: DataFormat { max(DataFormat(sharedIndex(of: IndexName.dataFormat)), .unnumbered) }
}

extension StateTransaction {
  /// The origin of a command in the log.
  package func origin(ofCommand firstByte: UInt8, term: UInt64) -> CommandOrigin {
    if isTermOfConsul(term) { return .consul }
    return tables.format > .unnumbered ? .current : FirstRelease.origin(ofCommand: firstByte)
  }
}

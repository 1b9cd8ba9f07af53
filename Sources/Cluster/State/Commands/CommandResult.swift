import Model

/// The result of a command.
package enum CommandResult: Sendable, Equatable {
  case done
  case bool(Bool)
  case text(String)
  case number(UInt64)
  case transaction(TxnResponse)
  case manualAddresses(ManualAddressOutcome)
  /// The command was valid but failed, with Consul's error text.
  case failed(String)
}

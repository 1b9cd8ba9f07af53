import Model

/// The flags that make a join token ephemeral.
enum EphemeralFlags {
  private static let ephemeral = Flag.bool(
    "ephemeral",
    "Make the servers forget the token's client agents when they leave, or have been gone for the time of -forget-after. "
      + "Other machines can then reuse their names.")
  private static let forgetAfter = Flag.duration(
    "forget-after", default: .minutes(5),
    "With -ephemeral: how long a machine may be gone, from 5s to 720h. The default is 5m.")

  static var all: [AnyFlag] { [ephemeral.any, forgetAfter.any] }

  /// The value of `JoinTokenOrder.forgetAfter`.
  static func time(_ invocation: Invocation) throws(CommandFailure) -> GoDuration? {
    if invocation[ephemeral] { return invocation[forgetAfter] }
    if invocation.values.has(forgetAfter) { throw CommandFailure("-forget-after needs -ephemeral") }
    return nil
  }
}

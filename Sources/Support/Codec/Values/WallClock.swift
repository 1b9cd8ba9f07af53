public import Basics

extension WallClock {
  @Sendable public static func now() -> Timestamp {
    let (seconds, nanoseconds) = read()
    return Timestamp(unixSeconds: seconds, nanoseconds: nanoseconds)
  }
}

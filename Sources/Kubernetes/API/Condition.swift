import Basics
import Model

/// An element of `status.conditions`.
struct Condition: Error, Sendable, Equatable {
  let type: String
  let isTrue: Bool
  let reason: String
  let message: String

  /// Its reason is its type, as is usual.
  static func met(_ type: String, _ message: String = "") -> Condition {
    Condition(type: type, isTrue: true, reason: type, message: message)
  }

  static func failed(_ type: String, _ reason: String, _ message: String) -> Condition {
    Condition(type: type, isTrue: false, reason: reason, message: message)
  }
}

extension [Condition] {
  /// - Parameter former: the object that has the conditions so far. One that keeps its status keeps its time.
  func json(replacing former: Dynamic, generation: Int64, now: Timestamp) -> Dynamic {
    .array(
      map { condition in
        let status = condition.isTrue ? "True" : "False"
        let same = former.items("conditions").first { $0.text("type") == condition.type && $0.text("status") == status }
        return [
          "type": .string(condition.type), "status": .string(status), "reason": .string(condition.reason),
          "message": .string(condition.message.shortened(to: 4096)), "observedGeneration": .int(generation),
          "lastTransitionTime": same?["lastTransitionTime"]
            ?? .string(Timestamp(unixSeconds: now.unixSeconds).description),
        ]
      })
  }
}

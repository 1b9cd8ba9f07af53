import Basics
import Model

/// An element of `status.conditions`.
struct Condition: Error, Sendable, Equatable {
  let type: String
  let isTrue: Bool
  let reason: String
  let message: String

  /// A condition that is met. By convention, its reason is the same as its type.
  static func met(_ type: String, _ message: String = "") -> Condition {
    Condition(type: type, isTrue: true, reason: type, message: message)
  }

  static func failed(_ type: String, _ reason: String, _ message: String) -> Condition {
    Condition(type: type, isTrue: false, reason: reason, message: message)
  }
}

extension [Condition] {
  /// - Parameter former: the object with the previous conditions. A condition whose status is unchanged keeps its
  ///   transition time.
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

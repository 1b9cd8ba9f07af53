import Basics
import Model

/// An element of `status.conditions`.
struct Condition: Error, Sendable, Equatable {
  /// The reason of a condition that is undecided.
  static let pending = "Pending"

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

  /// In the Gateway API, `Accepted=False` means that an object has been rejected.
  fileprivate var status: String {
    if isTrue { return "True" }
    return type == "Accepted" && reason == Self.pending ? "Unknown" : "False"
  }
}

extension StepFailure {
  /// Whether the failure belongs in a condition. A temporary one does not revoke a condition that holds for the object's
  /// generation, because what was written earlier is still in effect.
  ///
  /// - Parameter former: the object with the previous conditions.
  func affects(_ type: String, in former: Dynamic, generation: Int64) -> Bool {
    cause != .temporary
      || !former.items("conditions").contains {
        $0.text("type") == type && $0.text("status") == "True" && $0["observedGeneration"]?.int == generation
      }
  }
}

extension [Condition] {
  /// - Parameter former: the object with the previous conditions. A condition whose status is unchanged keeps its
  ///   transition time.
  func json(replacing former: Dynamic, generation: Int64, now: Timestamp) -> Dynamic {
    .array(
      map { condition in
        let status = condition.status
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

import Model

/// Decides when incoming push/pulls are answered. A value without a clock.
///
/// An answer lists every member, so encoding one for each of n joining members costs n². Instead, each encoding is followed by a
/// pause in proportion to the time it took, and all requests of that pause share the next one. In a small pool the pause is a
/// few milliseconds.
struct PushPullQueue: Sendable {
  enum Step: Sendable, Equatable {
    case answerNow
    case answer(at: GossipInstant)
    /// An earlier request has set the time.
    case wait
  }

  /// Answers take a twentieth of the loop's time at most, unless one takes so long that `pauseMax` applies.
  private static let pauseFactor = 19
  private static let pauseMax = GoDuration.milliseconds(500)
  /// Larger requests do not wait: they would take up memory, and merging one costs as much as answering it.
  private static let waitingBytesMax = 8192

  private var waiting: [PushPullRequest] = []
  private var pauseEnd = GossipInstant(nanoseconds: .min)

  mutating func add(_ request: PushPullRequest, _ now: GossipInstant) -> Step {
    waiting.append(request)
    if now >= pauseEnd || Self.size(of: request.state) > Self.waitingBytesMax { return .answerNow }
    return waiting.count == 1 ? .answer(at: pauseEnd) : .wait
  }

  mutating func take() -> [PushPullRequest] {
    defer { waiting = [] }
    return waiting
  }

  /// An answer is ready to be sent.
  mutating func encoded(from start: GossipInstant, to now: GossipInstant) {
    pauseEnd = now + min((now - start) * Self.pauseFactor, Self.pauseMax)
  }

  /// About the memory that it takes, in bytes.
  private static func size(of state: PushPull) -> Int {
    state.nodes.reduce(state.userState.count) { size, node in
      size + MemoryLayout<RemoteNode>.size + node.name.utf8.count + node.address.count + node.meta.count
        + node.versions.count
    }
  }
}

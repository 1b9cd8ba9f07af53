public import NIOCore

// Callbacks for objects that belong to one event loop and are therefore not Sendable. All of these methods must be
// called on that loop, which `NIOLoopBound` checks. The generic methods are inlinable, so that requests do not look up
// their types at run time.

extension EventLoop {
  /// A callback that any thread may call. It runs `body` on this loop, later.
  package func hopping(_ body: @escaping () -> Void) -> @Sendable () -> Void {
    let bound = NIOLoopBound(body, eventLoop: self)
    return { self.execute { bound.value() } }
  }

  @inlinable package func hopping<Value: Sendable>(_ body: @escaping (Value) -> Void) -> @Sendable (Value) -> Void {
    let bound = NIOLoopBound(body, eventLoop: self)
    return { value in self.execute { bound.value(value) } }
  }

  /// A callback for a function that promises to call it on this loop. On another thread it traps.
  package func confined(_ body: @escaping () -> Void) -> @Sendable () -> Void {
    let bound = NIOLoopBound(body, eventLoop: self)
    return { bound.value() }
  }

  @inlinable package func confined<Value>(_ body: @escaping (Value) -> Void) -> @Sendable (Value) -> Void {
    let bound = NIOLoopBound(body, eventLoop: self)
    return { bound.value($0) }
  }
}

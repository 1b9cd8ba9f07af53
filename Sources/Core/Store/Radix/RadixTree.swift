import ProconsulCodec

/// A persistent ordered map from byte strings to objects: copying the struct takes a snapshot in constant time.
///
/// An adaptive radix tree (Leis, Kemper, Neumann: "The Adaptive Radix Tree", 2013) with path compression. Writes copy the nodes
/// on the path to the change. Every write has an `owner`, the id of a transaction: nodes created by the transaction are
/// modified in place, all others are copied first. Therefore a copy of the struct is a snapshot only for writes with *another*
/// owner; a transaction that wants to return to an earlier state needs a new id when it copies.
/// The values are Sendable.
///
/// If the values have a modify index, the tree maintains the highest one below each node, so the newest change below a prefix
/// is found without iterating.
///
/// Unchecked: a node is changed only by the transaction that has created it, before any other can see it. With a
/// `Mutex` in each node, a lookup would take 83 instructions per level just to fetch the child.
@usableFromInline package struct RadixTree<Value: AnyObject & Sendable>: @unchecked Sendable {
  private(set) var root: RadixStorage?
  /// Number of keys.
  package private(set) var count = 0
  /// The modify index of a value; nil if `newest` is not needed.
  private let indexOf: (@Sendable (Value) -> UInt64)?

  package init(indexOf: (@Sendable (Value) -> UInt64)? = nil) { self.indexOf = indexOf }

  private init(root: RadixStorage?, indexOf: (@Sendable (Value) -> UInt64)?) {
    self.root = root
    self.indexOf = indexOf
    count = walkedCount
  }

  package var isEmpty: Bool { root == nil }

  // MARK: Reading

  /// The value of exactly this key.
  @usableFromInline package func value(_ key: UnsafeRawBufferPointer) -> Value? {
    guard let root else { return nil }
    // This avoids a closure, which would look up the type `Value?` at run time to return the value.
    defer { withExtendedLifetime(root) {} }
    guard let node = Self.find(RadixNode(root), key), let value = node.value else { return nil }
    return Unmanaged<Value>.fromOpaque(value).takeUnretainedValue()
  }

  /// The value whose key consists of the wire bytes of `text`.
  @usableFromInline package func value(exact text: String) -> Value? {
    guard let root else { return nil }
    defer { withExtendedLifetime(root) {} }
    // The closure captures only the root node, because capturing the tree would copy it.
    let top = RadixNode(root)
    guard let value = text.withWireBytes({ Self.find(top, $0)?.value }) else { return nil }
    return Unmanaged<Value>.fromOpaque(value).takeUnretainedValue()
  }

  @inlinable package func value(_ key: [UInt8]) -> Value? { key.withUnsafeBytes { value($0) } }

  private static func find(_ root: RadixNode, _ key: UnsafeRawBufferPointer) -> RadixNode? {
    var node = root
    var rest = key
    while true {
      let shared = node.sharedCount(rest)
      guard shared == node.path.count else { return nil }
      if shared == rest.count { return node }
      guard let child = node.child(rest[shared]) else { return nil }
      node = child
      rest = UnsafeRawBufferPointer(rebasing: rest[(shared + 1)...])
    }
  }

  /// The root of the subtree with all keys that start with this prefix.
  static func subtree(_ root: RadixNode, _ prefix: UnsafeRawBufferPointer) -> RadixNode? {
    var node = root
    var rest = prefix
    while true {
      let shared = node.sharedCount(rest)
      if shared == rest.count { return node }
      guard shared == node.path.count, let child = node.child(rest[shared]) else { return nil }
      node = child
      rest = UnsafeRawBufferPointer(rebasing: rest[(shared + 1)...])
    }
  }

  /// Identifies the keys with this prefix and their values: equal in two versions of a tree only if none of them differ (but
  /// possibly different although nothing changed). Nil if there are none. Valid while the tree is retained.
  package func identity(prefix: [UInt8]) -> UnsafeRawPointer? {
    guard let root else { return nil }
    return prefix.withUnsafeBytes { Self.subtree(RadixNode(root), $0).map { UnsafeRawPointer($0.base) } }
  }

  /// The highest modify index of the values with this key prefix; 0 if there are none.
  package func newest(prefix: [UInt8]) -> UInt64 {
    guard let root else { return 0 }
    return withExtendedLifetime(root) {
      prefix.withUnsafeBytes { Self.subtree(RadixNode(root), $0)?.newest ?? 0 }
    }
  }

  /// Calls `body` with the values of all keys that are prefixes of `key`, including itself, shortest first.
  package func forEachPrefix(of key: UnsafeRawBufferPointer, _ body: (Value) -> Void) {
    guard let root else { return }
    withExtendedLifetime(root) {
      var node = RadixNode(root)
      var rest = key
      while true {
        let shared = node.sharedCount(rest)
        guard shared == node.path.count else { return }
        if let value = node.value { body(Unmanaged<Value>.fromOpaque(value).takeUnretainedValue()) }
        guard shared < rest.count, let child = node.child(rest[shared]) else { return }
        node = child
        rest = UnsafeRawBufferPointer(rebasing: rest[(shared + 1)...])
      }
    }
  }

  /// The value of the smallest key.
  package var first: Value? {
    var cursor = RadixCursor<Value>(self)
    return cursor.next()
  }

  // MARK: Writing

  /// Sets the value of a key and returns the old one.
  @discardableResult
  package mutating func insert(_ key: UnsafeRawBufferPointer, _ value: Value, owner: UInt64) -> Value? {
    let new = Unmanaged.passRetained(value).toOpaque()
    let index = indexOf?(value) ?? 0
    let replaced = withRootSlot { RadixEditor(owner: owner).insert($0, key, new, index: index) }
    guard let replaced else {
      count += 1
      return nil
    }
    let old = Unmanaged<Value>.fromOpaque(replaced).takeRetainedValue()
    if let indexOf, indexOf(old) > index { lower(key, gone: indexOf(old), owner: owner) }
    return old
  }

  /// Corrects the newest index of the nodes on the path to `key`, after a value with the index `gone` was removed.
  private mutating func lower(_ key: UnsafeRawBufferPointer, gone: UInt64, owner: UInt64) {
    guard let indexOf else { return }
    withRootSlot { root in
      RadixEditor(owner: owner).lower(root, key, gone: gone) {
        indexOf(Unmanaged<Value>.fromOpaque($0).takeUnretainedValue())
      }
    }
  }

  @discardableResult
  package mutating func insert(_ key: [UInt8], _ value: Value, owner: UInt64) -> Value? {
    key.withUnsafeBytes { insert($0, value, owner: owner) }
  }

  /// Removes a key and returns its value.
  @discardableResult
  package mutating func remove(_ key: UnsafeRawBufferPointer, owner: UInt64) -> Value? {
    guard let root, Self.find(RadixNode(root), key)?.value != nil else { return nil }
    let removed = withRootSlot { RadixEditor(owner: owner).remove($0, key) }
    guard let removed else { return nil }
    count -= 1
    let old = Unmanaged<Value>.fromOpaque(removed).takeRetainedValue()
    if let indexOf { lower(key, gone: indexOf(old), owner: owner) }
    return old
  }

  @discardableResult
  package mutating func remove(_ key: [UInt8], owner: UInt64) -> Value? {
    key.withUnsafeBytes { remove($0, owner: owner) }
  }

  /// Removes all keys with this prefix and returns their values as a tree (with keys relative to their common prefix). The
  /// removal costs as much as that of one key; counting the removed keys takes an iteration.
  @discardableResult
  package mutating func remove(prefix: [UInt8], owner: UInt64) -> RadixTree {
    prefix.withUnsafeBytes { prefix in
      guard let root, Self.subtree(RadixNode(root), prefix) != nil else { return RadixTree() }
      let detached = withRootSlot { RadixEditor(owner: owner).detach($0, prefix) }
      guard let detached else { return RadixTree() }
      let removed = RadixTree(
        root: Unmanaged<RadixStorage>.fromOpaque(detached.base).takeRetainedValue(), indexOf: indexOf)
      count -= removed.count
      lower(prefix, gone: detached.newest, owner: owner)
      return removed
    }
  }

  private var walkedCount: Int {
    var cursor = RadixCursor<Value>(self)
    var count = 0
    while cursor.advance() { count += 1 }
    return count
  }

  /// The root as a slot for the editor: an optional reference and an optional pointer have the same representation.
  private mutating func withRootSlot<Result>(_ body: (RadixNode.Slot) -> Result) -> Result {
    withUnsafeMutablePointer(to: &root) { root in
      root.withMemoryRebound(to: UnsafeMutableRawPointer?.self, capacity: 1) { body($0) }
    }
  }
}

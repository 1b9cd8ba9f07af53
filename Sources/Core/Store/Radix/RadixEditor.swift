/// Edits a radix tree on raw nodes. Works downwards from a slot (the location of a reference to a node) and copies nodes that
/// `owner` did not create.
struct RadixEditor {
  let owner: UInt64

  /// Makes the node at `slot` writable for the owner, with room for `capacity` children.
  private func own(_ slot: RadixNode.Slot, _ node: RadixNode, capacity: Int) -> RadixNode {
    if node.header.pointee.owner == owner, node.capacity == capacity { return node }
    let copy = node.copy(owner: owner, capacity: capacity)
    slot.pointee = copy.base
    node.release()
    return copy
  }

  private func own(_ slot: RadixNode.Slot, _ node: RadixNode) -> RadixNode {
    own(slot, node, capacity: node.capacity)
  }

  /// Inserts a retained value that changed at `index`, and returns the retained value that it replaces.
  func insert(
    _ slot: RadixNode.Slot, _ key: UnsafeRawBufferPointer, _ value: UnsafeMutableRawPointer, index: UInt64
  ) -> UnsafeMutableRawPointer? {
    var slot = slot
    var rest = key
    while let pointer = slot.pointee {
      let node = RadixNode(base: pointer)
      let shared = node.sharedCount(rest)
      if shared < node.path.count {
        split(slot, node, at: shared, rest, value, index: index)
        return nil
      }
      if shared == rest.count {
        let owned = own(slot, node)
        owned.raise(to: index)
        return owned.exchangeValue(value)
      }
      let label = rest[shared]
      rest = UnsafeRawBufferPointer(rebasing: rest[(shared + 1)...])
      guard node.slot(label) != nil else {
        own(slot, node, capacity: node.capacityForOneMore).add(label, leaf(rest, value, index: index))
        return nil
      }
      let owned = own(slot, node)
      owned.raise(to: index)
      guard let next = owned.slot(label) else { return nil }
      slot = next
    }
    slot.pointee = leaf(rest, value, index: index).base
    return nil
  }

  private func leaf(
    _ path: UnsafeRawBufferPointer, _ value: UnsafeMutableRawPointer, index: UInt64
  ) -> RadixNode {
    let leaf = RadixNode.make(owner: owner, capacity: 0, path: path)
    leaf.raise(to: index)
    _ = leaf.exchangeValue(value)
    return leaf
  }

  /// Splits a node where its path diverges from `rest`; the old node and the new value become children.
  private func split(
    _ slot: RadixNode.Slot, _ node: RadixNode, at shared: Int, _ rest: UnsafeRawBufferPointer,
    _ value: UnsafeMutableRawPointer, index: UInt64
  ) {
    let path = node.path
    let upper = RadixNode.make(owner: owner, capacity: 2, path: UnsafeRawBufferPointer(rebasing: path[..<shared]))
    let lower = RadixNode.make(
      owner: owner, capacity: node.capacity, path: UnsafeRawBufferPointer(rebasing: path[(shared + 1)...]))
    node.shareContents(with: lower)
    upper.add(path[shared], lower)
    if shared == rest.count {
      upper.raise(to: index)
      _ = upper.exchangeValue(value)
    } else {
      upper.add(rest[shared], leaf(UnsafeRawBufferPointer(rebasing: rest[(shared + 1)...]), value, index: index))
    }
    slot.pointee = upper.base
    node.release()
  }

  /// Removes the value of an existing key and returns it, retained.
  func remove(_ slot: RadixNode.Slot, _ key: UnsafeRawBufferPointer) -> UnsafeMutableRawPointer? {
    var path = EditedPath(slot)
    var rest = key
    while let pointer = path.slot.pointee {
      let node = own(path.slot, RadixNode(base: pointer))
      let shared = node.path.count
      if shared == rest.count {
        let value = node.exchangeValue(nil)
        restoreInvariants(path, node)
        return value
      }
      let label = rest[shared]
      guard let next = node.slot(label) else { return nil }
      path = EditedPath(next, parent: path.slot, label: label)
      rest = UnsafeRawBufferPointer(rebasing: rest[(shared + 1)...])
    }
    return nil
  }

  /// Detaches the subtree of all keys with a prefix. The caller takes over its reference.
  func detach(_ slot: RadixNode.Slot, _ prefix: UnsafeRawBufferPointer) -> RadixNode? {
    var path = EditedPath(slot)
    var rest = prefix
    while let pointer = path.slot.pointee {
      let node = RadixNode(base: pointer)
      let shared = node.sharedCount(rest)
      if shared == rest.count {
        guard let parent = path.parent else {
          path.slot.pointee = nil
          return node
        }
        return removeChild(path.label, at: parent)
      }
      let label = rest[shared]
      guard let next = own(path.slot, node).slot(label) else { return nil }
      path = EditedPath(next, parent: path.slot, label: label)
      rest = UnsafeRawBufferPointer(rebasing: rest[(shared + 1)...])
    }
    return nil
  }

  /// Corrects the newest index of the nodes on the path to `key` after the removal of something that had changed at `gone`. The
  /// edit has already made these nodes writable.
  ///
  /// - Parameter indexOf: the index at which a value changed.
  func lower(
    _ slot: RadixNode.Slot, _ key: UnsafeRawBufferPointer, gone: UInt64,
    indexOf: (UnsafeMutableRawPointer) -> UInt64
  ) {
    var way: [RadixNode] = []
    var next = slot.pointee.map { RadixNode(base: $0) }
    var rest = key
    while let node = next, node.header.pointee.owner == owner {
      way.append(node)
      let shared = node.sharedCount(rest)
      guard shared == node.path.count, shared < rest.count else { break }
      next = node.child(rest[shared])
      rest = UnsafeRawBufferPointer(rebasing: rest[(shared + 1)...])
    }
    while let node = way.popLast() {
      // An equal or newer index is also correct for all parents. A lower one did not depend on the removed value.
      if node.newest > gone { return }
      if node.newest < gone { continue }
      node.header.pointee.newest = node.newestContent(indexOf)
      if node.newest == gone { return }
    }
  }

  /// A position on the way down: a slot, and the slot of the parent node.
  private struct EditedPath {
    let slot: RadixNode.Slot
    var parent: RadixNode.Slot?
    var label: UInt8 = 0

    init(_ slot: RadixNode.Slot, parent: RadixNode.Slot? = nil, label: UInt8 = 0) {
      self.slot = slot
      self.parent = parent
      self.label = label
    }
  }

  /// Restores the invariants of the tree around a node that lost its value.
  private func restoreInvariants(_ path: EditedPath, _ node: RadixNode) {
    switch node.childCount {
    case 0:
      if let parent = path.parent {
        removeChild(path.label, at: parent)?.release()
      } else {
        path.slot.pointee = nil
        node.release()
      }
    case 1: merge(path.slot, node)
    default: break
    }
  }

  /// Removes a child from the writable node at `slot` and restores the node's invariants.
  private func removeChild(_ label: UInt8, at slot: RadixNode.Slot) -> RadixNode? {
    guard let pointer = slot.pointee else { return nil }
    let node = RadixNode(base: pointer)
    let child = node.take(label)
    if node.childCount == 1, node.value == nil {
      merge(slot, node)
    } else if node.childCount == 0, node.value == nil {
      slot.pointee = nil
      node.release()
    } else {
      _ = own(slot, node, capacity: node.fittingCapacity)
    }
    return child
  }

  /// Replaces a node without a value by its only child, whose path is extended by the node's.
  private func merge(_ slot: RadixNode.Slot, _ node: RadixNode) {
    guard let place = (0..<node.placeCount).first(where: { node.child(at: $0) != nil }),
      let child = node.child(at: place)
    else { return }
    let merged = RadixNode.make(
      owner: owner, capacity: child.capacity, path: node.path, node.label(at: place), child.path)
    child.shareContents(with: merged)
    slot.pointee = merged.base
    node.release()
  }
}

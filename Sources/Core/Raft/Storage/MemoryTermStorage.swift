import Synchronization

/// Term and vote in memory (`agent -dev`).
package final class MemoryTermStorage: TermStorage {
  private let state = Mutex<HardState?>(nil)

  package init() {}

  package func load() throws(StorageError) -> HardState? { state.withLock { $0 } }

  package func store(_ newState: HardState) throws(StorageError) { state.withLock { $0 = newState } }
}

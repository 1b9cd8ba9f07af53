import ProconsulProxyConfiguration
import Synchronization

/// The parts that one computation has built, each with the watches that it has read. A run builds only the parts that
/// are new or outdated. Runs do not overlap, and only a run is allowed to call `parts` and `finishRun`.
final class KeptParts: Sendable {
  /// The minimum number of parts worth keeping. Fewer are cheap to build, and keeping them would add to the memory of
  /// every small proxy.
  static let countMin = 16

  /// Is notified when a result that one part has read changes.
  private final class Reader: Dependent {
    let isOutdated = Atomic(false)
    private let computation: any Dependent

    init(for computation: any Dependent) { self.computation = computation }

    func inputChanged() {
      isOutdated.store(true, ordering: .releasing)
      computation.inputChanged()
    }
  }

  private final class Entry<Part: Sendable>: Sendable {
    let part: Part
    let reader: Reader
    let watches: [any AnyQueryWatch]
    let isProvisional: Bool
    /// The number of the last run that used the part.
    let run = Atomic(0)

    init(_ part: Part, reader: Reader, _ inputs: WatchedInputs) {
      self.part = part
      self.reader = reader
      watches = Array(inputs.used.values)
      isProvisional = inputs.isProvisional || !inputs.missing.isEmpty
    }

    /// Whether the part can be reused. A provisional part cannot, because a query that starts to fail sends no
    /// notification.
    var isCurrent: Bool { !isProvisional && !reader.isOutdated.load(ordering: .acquiring) }

    /// - Returns: the watches that the part has read.
    func unsubscribe() -> [any AnyQueryWatch] {
      for watch in watches { watch.release(reader) }
      return watches
    }
  }

  private protocol AnyTable: AnyObject, Sendable {
    /// Removes the entries that `run` has not used, or all entries if it is nil.
    /// - Returns: the watches that the removed and the replaced entries have read.
    func sweep(keeping run: Int?) -> [any AnyQueryWatch]
  }

  /// The parts of one kind.
  private final class Table<Recipe: PartRecipe>: AnyTable {
    struct State {
      var context: Recipe.Context?
      var entries: [Recipe: Entry<Recipe.Part>] = [:]
      var replaced: [Entry<Recipe.Part>] = []
    }

    let state = Mutex(State())

    func sweep(keeping run: Int?) -> [any AnyQueryWatch] {
      let removed = state.withLock { state in
        if state.entries.values.contains(where: { $0.run.load(ordering: .relaxed) != run }) {
          for (recipe, entry) in state.entries.filter({ $0.value.run.load(ordering: .relaxed) != run }) {
            state.entries[recipe] = nil
            state.replaced.append(entry)
          }
        }
        return exchange(&state.replaced, with: [])
      }
      return removed.flatMap { $0.unsubscribe() }
    }
  }

  private let tables = Mutex<[ObjectIdentifier: any AnyTable]>([:])
  private let run = Atomic(1)

  /// - Parameters:
  ///   - computation: is notified when a result that the parts have read changes.
  ///   - make: builds a part, using the given reader.
  func parts<Recipe: PartRecipe>(
    _ recipes: [Recipe], in context: Recipe.Context, for computation: any Dependent,
    make: (Recipe, any Dependent) -> (Recipe.Part, WatchedInputs)
  ) -> [Recipe.Part] {
    let run = run.load(ordering: .relaxed)
    return table(of: Recipe.self).state.withLock { state in
      if state.context != context {
        state.context = context
        state.replaced += exchange(&state.entries, with: [:]).values
      }
      return recipes.map { recipe in
        if let known = state.entries[recipe], known.isCurrent {
          known.run.store(run, ordering: .relaxed)
          return known.part
        }
        let reader = Reader(for: computation)
        let (part, inputs) = make(recipe, reader)
        let entry = Entry(part, reader: reader, inputs)
        entry.run.store(run, ordering: .relaxed)
        if let former = state.entries.updateValue(entry, forKey: recipe) { state.replaced.append(former) }
        return part
      }
    }
  }

  private func table<Recipe: PartRecipe>(of type: Recipe.Type) -> Table<Recipe> {
    tables.withLock { tables in
      if let known = tables[ObjectIdentifier(type)] as? Table<Recipe> { return known }
      let table = Table<Recipe>()
      tables[ObjectIdentifier(type)] = table
      return table
    }
  }

  /// Forgets the parts that the run has not used.
  /// - Returns: the watches that the forgotten parts have read.
  func finishRun() -> [any AnyQueryWatch] {
    sweep(keeping: run.add(1, ordering: .relaxed).oldValue)
  }

  /// - Returns: the watches that the parts have read.
  func removeAll() -> [any AnyQueryWatch] { sweep(keeping: nil) }

  private func sweep(keeping run: Int?) -> [any AnyQueryWatch] {
    tables.withLock { Array($0.values) }.flatMap { $0.sweep(keeping: run) }
  }
}

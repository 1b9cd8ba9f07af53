import Model
import ProconsulProxySpec

/// Describes how to build one of many similar parts of a snapshot, such as the clusters and routes of one upstream.
///
/// A part depends only on its recipe, its context and the results that it reads. So the control plane can keep it until one of them
/// changes, and a new upstream does not rebuild thousands of others.
package protocol PartRecipe: Hashable, Sendable {
  /// The inputs that all parts of this kind share.
  associatedtype Context: Equatable, Sendable
  associatedtype Part: Sendable

  func make(in context: Context, from inputs: inout some ProxyInputs) -> Part
}

extension ProxyInputs {
  package mutating func parts<Recipe: PartRecipe>(_ recipes: [Recipe], in context: Recipe.Context) -> [Recipe.Part] {
    recipes.map { $0.make(in: context, from: &self) }
  }

  package var isWaiting: Bool { false }

  /// Like `parts`, but returns none if the snapshot will be discarded. A new part takes several passes, one for each
  /// result that it needs.
  mutating func partsToAdd<Recipe: PartRecipe>(_ recipes: [Recipe], in context: Recipe.Context) -> [Recipe.Part] {
    let parts = parts(recipes, in: context)
    return isWaiting ? [] : parts
  }
}

/// What one upstream or route adds to a snapshot.
struct SnapshotPart: Sendable {
  fileprivate let clusters: [ProxyCluster]
  fileprivate let listeners: [ProxyListener]
  fileprivate let routeTables: [RouteTable]
  fileprivate let extensions: [ProxyExtension]
  fileprivate let problems: [String]
  fileprivate let isIncomplete: Bool

  /// - Parameter draft: a snapshot created by `ProxySnapshot(draftFor:in:)`.
  init(_ draft: ProxySnapshot) {
    clusters = draft.clusters
    listeners = draft.listeners
    routeTables = draft.routeTables
    extensions = draft.extensions
    problems = draft.problems
    isIncomplete = draft.isIncomplete
  }
}

extension ProxySnapshot {
  /// An empty snapshot, in which a `SnapshotPart` is built.
  init(draftFor registration: ProxyRegistration, in mesh: MeshScope) {
    self.init()
    kind = registration.service.kind
    scope = mesh.namespace
    datacenter = mesh.datacenter
  }

  mutating func add(_ part: SnapshotPart) {
    clusters += part.clusters
    listeners += part.listeners
    routeTables += part.routeTables
    extensions += part.extensions
    for problem in part.problems where !problems.contains(problem) { problems.append(problem) }
    if part.isIncomplete { isIncomplete = true }
  }
}

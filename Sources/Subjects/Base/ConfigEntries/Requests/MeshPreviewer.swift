package import ProconsulKernel
package import ProconsulMeshRules
package import ProconsulStore

/// Compares the proxies of two versions of the state. The code that configures proxies is in a higher layer, so the
/// agent provides this component.
///
/// The first version is that of the context. The reader is nil if the token is allowed to do everything.
package typealias MeshPreviewer =
  @Sendable (WriteContext, _ after: StateSnapshot, _ changed: [ConfigEntryID], Reader?)
  -> MeshEffects

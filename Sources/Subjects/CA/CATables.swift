import Model
import ProconsulStore

extension Tables {
  /// Sorted by id.
  var caRoots: [Row<CARoot>] {
    _read { yield self[Schemas.caRoots] }
    _modify { yield &self[Schemas.caRoots] }
  }

  var caConfiguration: Row<CAConfiguration>? {
    _read { yield self[Schemas.caConfiguration] }
    _modify { yield &self[Schemas.caConfiguration] }
  }

  /// The states of the built-in provider, by id.
  var caProviderStates: [String: Row<CAProviderState>] {
    _read { yield self[Schemas.caProviderStates] }
    _modify { yield &self[Schemas.caProviderStates] }
  }
}

extension Schemas {
  static let caRoots = StateKey<[Row<CARoot>]>(initially: [])
  static let caConfiguration = StateKey<Row<CAConfiguration>?>(initially: nil)
  static let caProviderStates = StateKey<[String: Row<CAProviderState>]>(initially: [:])
}

extension IndexName {
  static let caRoots = "connect-ca-roots"
  static let caProvider = "connect-ca-builtin"
  /// Contains the last serial number instead of an index.
  static let caSerial = "connect-ca-builtin-serial"
}

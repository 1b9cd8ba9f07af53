import Model

/// Finds and reads configuration files.
struct ConfigurationFiles {
  let host: HostEnvironment
  /// If set, every file has this format, regardless of its extension.
  let format: ConfigurationFormat?

  private(set) var sources: [ConfigurationSource] = []
  private(set) var warnings: [String] = []

  /// Reads a file, or the `.hcl` and `.json` files of a directory, sorted by name. Subdirectories are skipped.
  mutating func add(_ path: String) throws(ConfigurationError) {
    switch host.kind(path) {
    case .directory: try addDirectory(path)
    case .file, .missing: try addFile(path)
    }
  }

  private mutating func addFile(_ path: String) throws(ConfigurationError) {
    let bytes = try host.read(path)
    guard let format = format ?? ConfigurationFormat(path: path) else { throw .unknownExtension(path: path) }
    sources.append(ConfigurationSource(name: path, format: format, bytes: bytes))
  }

  private mutating func addDirectory(_ path: String) throws(ConfigurationError) {
    let names = try host.list(path).sorted(by: bytewiseLess)
    for name in names {
      let file = path.hasSuffix("/") ? path + name : "\(path)/\(name)"
      guard host.kind(file) == .file else { continue }
      guard let format = format ?? ConfigurationFormat(path: file) else {
        warnings.append(
          "skipping file \(file), which ends in neither .hcl nor .json: to load it, rename it or pass -config-format")
        continue
      }
      sources.append(ConfigurationSource(name: file, format: format, bytes: try host.read(file)))
    }
  }
}

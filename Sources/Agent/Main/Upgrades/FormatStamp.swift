import Model

/// The file `data-format`, with the highest format that this agent has seen its datacenter use. Older data has no such file.
struct FormatStamp {
  let path: String

  init(dataDirectory: String) { path = "\(dataDirectory)/data-format" }

  /// - Throws: if this release must not use the directory.
  @discardableResult func check() throws(AgentError) -> DataFormat {
    guard let text = try SmallFile.read(path) else { return .unnumbered }
    guard let format = DataFormat(text.filter { !$0.isWhitespace }) else {
      throw .damagedFile(path: path, reason: "it contains no number")
    }
    guard let refusal = format.refusal(of: "this data directory") else { return format }
    throw .configuration(
      "\(refusal) (\(path)). Nothing was changed. Start the release that wrote it, or follow \"Going back\" on the "
        + "Upgrading page of the manual")
  }

  func write(_ format: DataFormat) throws(AgentError) { try SmallFile.replace(path, with: "\(format)\n") }
}

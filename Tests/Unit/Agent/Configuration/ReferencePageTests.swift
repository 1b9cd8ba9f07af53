import Foundation
import ProconsulTestSupport
import Testing

@testable import ProconsulAgentConfiguration

private let page = Repository.file("docs/reference/configuration.md")

@Test func referencePageMatchesTheOptionTable() throws {
  if ProcessInfo.processInfo.environment["WRITE_DOCS"] != nil {
    try Data(ReferencePage.markdown.utf8).write(to: page)
  }
  let written = try String(decoding: Data(contentsOf: page), as: UTF8.self)
  #expect(written == ReferencePage.markdown, "docs/reference/configuration.md is out of date: run `make docs`")
}

@Test func everyWritableOptionIsOnThePage() {
  let page = ReferencePage.markdown
  for setting in SettingTable.all where !setting.traits.contains(.unwritable) {
    #expect(page.contains("`\(setting.path)`"), "\(setting.path) is missing")
  }
}

import Foundation
import ProconsulTestSupport
import Testing

@testable import ProconsulAgentConfiguration

@Test func referencePageMatchesTheOptionTable() throws {
  let isCurrent = try Repository.isCurrent("docs/reference/configuration.md", ReferencePage.markdown)
  #expect(isCurrent, "docs/reference/configuration.md is out of date: run `make docs`")
}

@Test func everyWritableOptionIsOnThePage() {
  let page = ReferencePage.markdown
  for setting in SettingTable.all where !setting.traits.contains(.unwritable) {
    #expect(page.contains("`\(setting.path)`"), "\(setting.path) is missing")
  }
}

import Model
import Testing

@testable import ProconsulAgent

struct KubernetesControllersTests {
  private func findings(_ sessions: [String: String]) -> [Finding] {
    KubernetesControllers.findings(
      sessions.map { key, session in
        var entry = KVEntry()
        entry.key = KubernetesControllers.folder + key
        entry.session = session
        return entry
      })
  }

  @Test func theClaimOfANameIsNoSignOfAController() {
    #expect(findings(["west": "", "controller": ""]).isEmpty)
  }

  @Test func onlyAnUnlockedKeyIsAWarning() {
    #expect(findings(["west/controller": "session"]).map(\.status) == [.passing])
    let mixed = findings(["west/controller": "session", "east/controller": ""])
    #expect(mixed.map(\.status) == [.warning])
    #expect(mixed.first?.text.contains("\"east\"") == true)
  }
}

import ProconsulJWT
import Testing

@testable import ProconsulAuthentication

@Suite struct TokenParsingTests {
  @Test func `The error for a malformed token names the step that failed`() {
    let error = #expect(throws: AuthenticationError.self) { try SignedToken("a.b", doing: "parsing") }
    #expect(error?.description.hasPrefix("parsing: ") == true)
  }

  @Test func `Oversized tokens and key sets are reported with their limits`() {
    #expect(throws: AuthenticationError.tooLarge(what: "token", limit: SignedToken.sizeMax)) {
      try SignedToken(String(repeating: "a", count: SignedToken.sizeMax + 1), doing: "parsing")
    }
    #expect(throws: AuthenticationError.tooLarge(what: "key set", limit: KeySet.sizeMax)) {
      try KeySet(providerResponse: [UInt8](repeating: 0x20, count: KeySet.sizeMax + 1))
    }
  }
}

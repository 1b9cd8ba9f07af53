import Model
import ProconsulSystem

/// Collects which tokens an agent sees, and what the recorded ones use, until the agent takes them for its next report.
package final class UsageJournal: Sendable {
  /// One recording of one token.
  package struct Recording: Hashable, Sendable {
    package let token: String
    package let since: Timestamp

    package init(token: String, since: Timestamp) {
      self.token = token
      self.since = since
    }
  }

  package struct Entries: Sendable {
    /// By secret: whether it came to this agent first, rather than in a call from another.
    package var tokens: [String: Bool] = [:]
    package var permissions: [Recording: Set<PermissionUse>] = [:]
    /// The recordings of which something did not fit.
    package var overflowed: Set<Recording> = []
    /// One request passes several of the places that note its token.
    fileprivate var lastToken: String?
    fileprivate var lastResolved: String?

    package init() {}
  }

  /// For each thread and between two reports: of tokens, and of the permissions of one recording. Callers can make up both.
  package static let countMax = 32_768
  /// No real secret is this long.
  private static let secretBytesMax = 256

  private let entries = Striped(Entries())

  package init() {}

  /// A request to this agent has this token, which need not exist; "" for the anonymous one.
  package func note(_ token: String) {
    entries.withOwn { entries in
      guard entries.lastToken != token, token.utf8.count <= Self.secretBytesMax else { return }
      guard entries.tokens.count < Self.countMax else { return }
      entries.lastToken = token
      entries.tokens[token] = true
    }
  }

  /// A server has resolved this token, perhaps for an agent that does not report.
  package func noteResolved(_ token: String) {
    entries.withOwn { entries in
      guard entries.lastToken != token, entries.lastResolved != token else { return }
      guard token.utf8.count <= Self.secretBytesMax else { return }
      entries.lastResolved = token
      // Made-up secrets must not crowd out those that exist.
      if entries.tokens.count < 2 * Self.countMax, entries.tokens[token] == nil { entries.tokens[token] = false }
    }
  }

  package func note(_ use: PermissionUse, in recording: Recording) {
    entries.withOwn { entries in
      if entries.permissions[recording, default: []].count < Self.countMax {
        entries.permissions[recording, default: []].insert(use)
      } else {
        entries.overflowed.insert(recording)
      }
    }
  }

  /// Removes everything.
  package func take() -> Entries {
    var all = Entries()
    var parts: [Entries] = []
    entries.updateAll { parts.append(exchange(&$0, with: Entries())) }
    for part in parts {
      all.tokens.merge(part.tokens) { $0 || $1 }
      all.permissions.merge(part.permissions) { $0.union($1) }
      all.overflowed.formUnion(part.overflowed)
    }
    return all
  }

  /// Nil for a token that is not being recorded.
  package func recorder(for token: ACLToken) -> PermissionRecorder? {
    token.recording.map {
      PermissionRecorder(journal: self, recording: Recording(token: token.secretID.revealed, since: $0.since))
    }
  }
}

package struct PermissionRecorder: Sendable {
  fileprivate let journal: UsageJournal
  fileprivate let recording: UsageJournal.Recording

  func note(_ use: PermissionUse) { journal.note(use, in: recording) }
}

/// Notes each token that it resolves as used through this agent.
package struct NotingResolver: AuthorizerResolver {
  private let inner: any AuthorizerResolver
  private let journal: UsageJournal

  package init(_ inner: any AuthorizerResolver, in journal: UsageJournal) {
    self.inner = inner
    self.journal = journal
  }

  package func authorizer(for token: String) throws(AccessControlError) -> any Authorizer {
    journal.note(token)
    return try inner.authorizer(for: token)
  }

  package func knows(_ token: String) -> Bool { inner.knows(token) }
  package func find(_ token: String, _ done: @escaping @Sendable () -> Void) { inner.find(token, done) }
  package func lifetime(of token: String) -> Int64? { inner.lifetime(of: token) }
}

import Model
import ProconsulSystem

/// Collects the tokens that an agent sees and the permissions that recorded tokens use, until the agent's next report.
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
    /// The tokens by secret. True if a request brought the token directly to this agent; false if another agent
    /// forwarded it.
    package var tokens: [String: Bool] = [:]
    package var permissions: [Recording: Set<PermissionUse>] = [:]
    /// The recordings that lost uses because they reached `countMax`.
    package var overflowed: Set<Recording> = []
    /// Skips repeated work, since one request notes its token in several places.
    fileprivate var lastToken: String?
    fileprivate var lastResolved: String?

    package init() {}
  }

  /// The maximum number of tokens, and of permissions per recording, that one thread collects between two reports.
  /// Callers can invent any number of both.
  package static let countMax = 32_768
  /// The maximum length of a noted secret. No real secret is this long.
  private static let secretBytesMax = 256

  private let entries = Striped(Entries())

  package init() {}

  /// Notes the token of a request to this agent. The token need not exist; "" is the anonymous token.
  package func note(_ token: String) {
    entries.withOwn { entries in
      guard entries.lastToken != token, token.utf8.count <= Self.secretBytesMax else { return }
      guard entries.tokens.count < Self.countMax else { return }
      entries.lastToken = token
      entries.tokens[token] = true
    }
  }

  /// Notes a token that this server has resolved, possibly for an agent that does not report usage itself.
  package func noteResolved(_ token: String) {
    entries.withOwn { entries in
      guard entries.lastToken != token, entries.lastResolved != token else { return }
      guard token.utf8.count <= Self.secretBytesMax else { return }
      entries.lastResolved = token
      // The limit is higher here, so that invented secrets cannot crowd out existing tokens.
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

  /// Returns all entries, and empties the journal.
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

  /// The recorder for a token; nil if the token is not being recorded.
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

/// A resolver that notes in the journal each token that it resolves.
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

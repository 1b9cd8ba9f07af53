import Model
import ProconsulAgentConfiguration
import ProconsulEnrollment

/// The token in an agent's options, or in the file that they name.
struct ConfiguredToken: Sendable {
  let join: JoinToken
  /// Nil for an ordinary join token.
  let founding: FoundingToken?

  init(_ options: RuntimeConfiguration.Enrollment) throws(AgentError) {
    let path = options.joinTokenFile
    guard let text = path.isEmpty ? options.joinToken.revealed : try SmallFile.read(path) else {
      throw .unusableFile(path: path, reason: "the file with the join token does not exist")
    }
    if text.allSatisfy(\.isWhitespace) { throw Self.blank("the file \(path)") }
    do throws(JoinToken.Problem) {
      founding = try FoundingToken.parse(text)
      join = try JoinToken(founding?.joinToken.revealed ?? text)
    } catch {
      throw .configuration(path.isEmpty ? "\(error)" : "\(path): \(error)")
    }
  }

  /// The error for a machine that is not enrolled, and whose template has failed to provide a token.
  static func blank(_ source: String) -> AgentError {
    .configuration(
      """
      the join token is empty: \(source) contains nothing, and this machine is not enrolled yet. Provide a \
      token from `consul operator join-token create`. Only without this setting does the agent start without \
      enrollment, and so without its TLS and ACLs
      """)
  }

  /// Throws if a start would fail because the token is blank. Files that cannot be read are not judged: they may exist only
  /// where the agent runs, or be readable only for its user.
  static func validate(_ options: RuntimeConfiguration.Enrollment) throws(AgentError) {
    guard !options.createsDatacenter, let file = try? CredentialsFile(at: options.path), file.current?.grant == nil
    else {
      return
    }
    if let source = options.blankJoinTokenSource { throw blank(source) }
    let path = options.joinTokenFile
    if !path.isEmpty, (try? SmallFile.read(path))?.allSatisfy(\.isWhitespace) == true {
      throw blank("the file \(path)")
    }
  }
}

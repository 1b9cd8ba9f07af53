/// Redacts credentials embedded in other settings, so that logs and reports can show the rest.
public enum Redaction {
  private static let placeholder = "hidden"

  /// Whether a setting, header or parameter of this name holds a credential.
  public static func isSecret(name: String) -> Bool {
    let name = name.lowercased().filter { $0 != "_" && $0 != "-" }
    let parts = ["secret", "password", "passwd", "credential", "accesskey"]
    let endings = ["token", "privatekey", "apikey", "authkey", "signature", "authmethod", "header", "headers"]
    return parts.contains { name.contains($0) } || endings.contains { name.hasSuffix($0) }
  }

  /// Redacts the passwords and secret parameters of all URLs in a string.
  public static func hidden(inURLs text: String) -> String {
    guard text.contains("://") else { return text }
    var result = ""
    var rest = text[...]
    while let scheme = rest.firstRange(of: "://") {
      let url = rest[scheme.upperBound...].prefix { !$0.isWhitespace && $0 != "\"" }
      result += rest[..<scheme.upperBound]
      result += hidingParameters(hidingUser(url))
      rest = rest[url.endIndex...]
    }
    return result + rest
  }

  /// An address to join without the credentials of cloud auto-join, as in `provider=aws secret_access_key="…"`.
  public static func hidden(inJoinAddress text: String) -> String {
    var result = ""
    var rest = text[...]
    while let mark = rest.firstIndex(of: "=") {
      let name = rest[..<mark].split(whereSeparator: \.isWhitespace).last ?? ""
      let value = firstValue(of: rest[mark...].dropFirst().drop(while: \.isWhitespace))
      result += rest[..<value.startIndex]
      result += isSecret(name: name.filter { $0 != "\"" }) ? placeholder : hidden(inURLs: String(value))
      rest = rest[value.endIndex...]
    }
    return result + hidden(inURLs: String(rest))
  }

  /// Up to the first space that is neither quoted nor escaped.
  private static func firstValue(of text: Substring) -> Substring {
    var quote: Character?
    var isEscaped = false
    return text.prefix { character in
      if isEscaped {
        isEscaped = false
      } else if character == "\\" {
        isEscaped = true
      } else if character == quote {
        quote = nil
      } else if quote == nil, character == "\"" || character == "'" {
        quote = character
      } else if quote == nil, character.isWhitespace {
        return false
      }
      return true
    }
  }

  /// - Parameter url: what follows the scheme.
  private static func hidingUser(_ url: Substring) -> String {
    let authority = url.prefix { !"/?#".contains($0) }
    // Anything but a port here is the start of a password with unescaped delimiters.
    let port = authority.drop { $0 != ":" }.dropFirst()
    let isCut = !authority.hasPrefix("[") && !port.allSatisfy(\.isNumber)
    guard let end = authority.lastIndex(of: "@") ?? (isCut ? url.lastIndex(of: "@") : nil) else { return String(url) }
    // A user without a password is a token.
    let user = url[..<end].firstIndex(of: ":").map { url[...$0] } ?? ""
    return "\(user)\(placeholder)\(url[end...])"
  }

  private static func hidingParameters(_ url: String) -> String {
    guard let mark = url.firstIndex(of: "?") else { return url }
    let parameters = url[mark...].dropFirst().split(separator: "&", omittingEmptySubsequences: false).map { part in
      let name = String(part.prefix { $0 != "=" })
      let isHidden = part.contains("=") && (isSecret(name: name) || ["key", "sig"].contains(name.lowercased()))
      return isHidden ? "\(name)=\(placeholder)" : String(part)
    }
    return String(url[...mark]) + parameters.joined(separator: "&")
  }
}

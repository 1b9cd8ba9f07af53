import Basics
import Model
import ProconsulProxySpec

extension RequestNormalization {
  enum Outcome { case accept, reject, redirect }

  /// - Parameter rejectsHiddenDotSegments: see `ListenerChain.goesByPaths`.
  func normalize(_ request: Head, rejectsHiddenDotSegments: Bool = false) -> Outcome {
    let rejectsUnderscores = headersWithUnderscoresAction == "REJECT_REQUEST"
    if rejectsUnderscores || headersWithUnderscoresAction == "DROP_HEADER" {
      let fieldCount = request.headers.fields.count
      request.headers.fields.removeAll { $0.name.contains("_") }
      if rejectsUnderscores, request.headers.fields.count < fieldCount { return .reject }
    }
    if Self.isAlreadyNormal(request.path) { return .accept }

    guard case (var path, let hadEscapedSlash)? = unescape(Array(request.path.utf8)) else { return .reject }
    if hadEscapedSlash, pathWithEscapedSlashesAction == "REJECT_REQUEST" { return .reject }
    if !insecureDisablePathNormalization {
      path = Self.removingDotSegments(path)
      if rejectsHiddenDotSegments, hidesDotSegment(path) { return .reject }
    }
    let redirects = hadEscapedSlash && pathWithEscapedSlashesAction == "UNESCAPE_AND_REDIRECT"
    // A location that begins with two slashes would redirect to another host.
    if mergeSlashes || redirects { path = Self.mergingSlashes(path) }
    request.path = String(decoding: path, as: UTF8.self)
    return redirects ? .redirect : .accept
  }

  /// The fast path: no escapes, backslashes, empty segments or segments that begin with a dot.
  private static func isAlreadyNormal(_ path: String) -> Bool {
    var previous: UInt8 = 0
    return path.allBytes { byte in
      defer { previous = byte }
      if byte == percent || byte == backslash { return false }
      return previous != slash || (byte != slash && byte != dot)
    }
  }

  /// RFC 3986 section 6.2.2. Nil if the path has an escaped null byte.
  private func unescape(_ path: [UInt8]) -> (path: [UInt8], hadEscapedSlash: Bool)? {
    let normalizes = !insecureDisablePathNormalization
    let unescapesSlashes = pathWithEscapedSlashesAction.hasPrefix("UNESCAPE")
    var rest = path[...]
    var result: [UInt8] = []
    var hadEscapedSlash = false
    while let byte = rest.popFirst() {
      guard byte == percent else {
        result.append(normalizes && byte == backslash ? slash : byte)
        continue
      }
      let digits = rest.prefix(2).compactMap(Hexadecimal.value)
      guard digits.count == 2 else {
        // A stray percent sign could form a new escape with the characters that are decoded after it.
        result += (normalizes ? "%25" : "%").utf8
        continue
      }
      let decoded = digits[0] << 4 | digits[1]
      if decoded == 0, normalizes { return nil }
      let isSlash = decoded == slash || decoded == backslash
      if isSlash { hadEscapedSlash = true }
      if isSlash, unescapesSlashes {
        result.append(normalizes ? slash : decoded)
        rest.removeFirst(2)
      } else if normalizes, PercentEncoding.isUnreserved(decoded) {
        result.append(decoded)
        rest.removeFirst(2)
      } else {
        result.append(percent)
      }
    }
    return (result, hadEscapedSlash)
  }

  /// Whether a service that decodes the path before resolving it would find `.` or `..` in it.
  private func hidesDotSegment(_ path: [UInt8]) -> Bool {
    path.split(separator: slash).contains { segment in
      let decoded = PercentEncoding.lenientBytes(of: segment)
      let parts = decoded.split { !keepsEscapedSlashes && ($0 == slash || $0 == backslash) }
      return parts.contains { Self.dotCount(of: $0) > 0 }
    }
  }

  /// 1 for the segment `.`, 2 for `..`, otherwise 0. Servlet containers first drop what follows a semicolon.
  private static func dotCount(of segment: ArraySlice<UInt8>) -> Int {
    let name = segment.prefix { $0 != semicolon }
    return name.count <= 2 && name.allSatisfy { $0 == dot } ? name.count : 0
  }

  /// RFC 3986 section 5.2.4.
  private static func removingDotSegments(_ path: [UInt8]) -> [UInt8] {
    var kept: [ArraySlice<UInt8>] = []
    var endsInDots = false
    for segment in path.dropFirst().split(separator: slash, omittingEmptySubsequences: false) {
      let dots = dotCount(of: segment)
      if dots == 0 { kept.append(segment) }
      if dots == 2 { _ = kept.popLast() }
      endsInDots = dots > 0
    }
    if endsInDots { kept.append([]) }
    return [slash] + kept.joined(separator: [slash])
  }

  private static func mergingSlashes(_ path: [UInt8]) -> [UInt8] {
    var merged: [UInt8] = []
    for byte in path where byte != slash || merged.last != slash { merged.append(byte) }
    return merged
  }
}

private let slash = UInt8(ascii: "/")
private let backslash = UInt8(ascii: "\\")
private let dot = UInt8(ascii: ".")
private let semicolon = UInt8(ascii: ";")
private let percent = UInt8(ascii: "%")

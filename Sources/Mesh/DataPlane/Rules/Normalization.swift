import Basics
import Model

extension RequestNormalization {
  enum Outcome { case passes, isRejected, isRedirected }

  /// Makes a request what intentions judge and the service then gets, so that both read the same (CVE-2024-10005).
  ///
  /// - Parameter goesByPaths: see `ListenerChain.goesByPaths`.
  func apply(to request: Head, goesByPaths: Bool = false) -> Outcome {
    if ["REJECT_REQUEST", "DROP_HEADER"].contains(headersWithUnderscoresAction) {
      let before = request.headers.fields.count
      request.headers.fields.removeAll { $0.name.contains("_") }
      if request.headers.fields.count < before, headersWithUnderscoresAction == "REJECT_REQUEST" { return .isRejected }
    }
    var previous: UInt8 = 0
    let isPlain = request.path.allBytes { byte in
      defer { previous = byte }
      return byte != percent && byte != backslash && (previous != slash || (byte != slash && byte != dot))
    }
    if isPlain { return .passes }
    guard var (bytes, hadEscapedSlash) = unescaped(Array(request.path.utf8)) else { return .isRejected }
    if hadEscapedSlash, pathWithEscapedSlashesAction == "REJECT_REQUEST" { return .isRejected }
    if !insecureDisablePathNormalization {
      bytes = Self.withoutDotSegments(bytes)
      if goesByPaths, hidesDotSegment(bytes) { return .isRejected }
    }
    // A location that begins with two slashes would name another host.
    hadEscapedSlash = hadEscapedSlash && pathWithEscapedSlashesAction == "UNESCAPE_AND_REDIRECT"
    if mergeSlashes || hadEscapedSlash {
      bytes = bytes.reduce(into: []) { if $1 != slash || $0.last != slash { $0.append($1) } }
    }
    request.path = String(decoding: bytes, as: UTF8.self)
    return hadEscapedSlash ? .isRedirected : .passes
  }

  /// RFC 3986 section 6.2.2; nil for a path with a zero byte.
  private func unescaped(_ path: [UInt8]) -> ([UInt8], hadEscapedSlash: Bool)? {
    let (normalizes, unescapesSlashes) = (
      !insecureDisablePathNormalization, pathWithEscapedSlashesAction.hasPrefix("UNESCAPE")
    )
    var (rest, bytes, hadEscapedSlash) = (path[...], [UInt8](), false)
    while let byte = rest.popFirst() {
      guard byte == percent else {
        bytes.append(normalizes && byte == backslash ? slash : byte)
        continue
      }
      let digits = rest.prefix(2).compactMap(Hexadecimal.value)
      guard digits.count == 2 else {
        // Left alone, it could form a new escape with what is decoded after it.
        bytes += (normalizes ? "%25" : "%").utf8
        continue
      }
      let meant = digits[0] << 4 | digits[1]
      let isSlash = meant == slash || meant == backslash
      if meant == 0, normalizes { return nil }
      hadEscapedSlash = hadEscapedSlash || isSlash
      if isSlash ? unescapesSlashes : normalizes && PercentEncoding.isUnreserved(meant) {
        bytes.append(isSlash ? slash : meant)
        rest.removeFirst(2)
      } else {
        bytes.append(byte)
      }
    }
    return (bytes, hadEscapedSlash)
  }

  /// Whether a service that decodes the path before it resolves it would find `.` or `..` there.
  private func hidesDotSegment(_ path: [UInt8]) -> Bool {
    path.split(separator: slash).contains { segment in
      let decoded = PercentEncoding.lenientBytes(of: segment)
      let parts = decoded.split { !keepsEscapedSlashes && ($0 == slash || $0 == backslash) }
      return parts.contains { Self.dots(in: $0) > 0 }
    }
  }

  /// 1 for the segment `.`, 2 for `..`, else 0. Servlet containers drop what follows a semicolon before they look.
  private static func dots(in segment: ArraySlice<UInt8>) -> Int {
    let name = segment.prefix { $0 != semicolon }
    return name.count <= 2 && name.allSatisfy { $0 == dot } ? name.count : 0
  }

  /// RFC 3986 section 5.2.4.
  private static func withoutDotSegments(_ path: [UInt8]) -> [UInt8] {
    var (kept, endsInDots) = ([ArraySlice<UInt8>](), false)
    for segment in path.dropFirst().split(separator: slash, omittingEmptySubsequences: false) {
      let count = dots(in: segment)
      endsInDots = count > 0
      if !endsInDots { kept.append(segment) } else if count == 2 { _ = kept.popLast() }
    }
    if endsInDots { kept.append([]) }
    return [slash] + kept.joined(separator: [slash])
  }
}

private let slash = UInt8(ascii: "/")
private let backslash = UInt8(ascii: "\\")
private let dot = UInt8(ascii: ".")
private let semicolon = UInt8(ascii: ";")
private let percent = UInt8(ascii: "%")

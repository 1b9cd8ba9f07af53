public import Model

/// `"web"`, or `"team/web"`.
extension ServiceName: ExpressibleByStringLiteral {
  public init(stringLiteral label: String) { self.init(label: label) }
}

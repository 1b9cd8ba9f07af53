/// Several errors as one message, in Consul's format.
package enum ErrorList {
  /// A heading with the count, followed by one bullet per problem.
  package static func text(_ problems: [String]) -> String {
    let heading = problems.count == 1 ? "1 error occurred" : "\(problems.count) errors occurred"
    return "\(heading):\n" + problems.map { "\t* \($0)\n" }.joined() + "\n"
  }
}

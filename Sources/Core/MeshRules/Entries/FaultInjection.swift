import Model

/// The arguments of the extension that delays, aborts or slows down a share of the requests to a service.
package struct FaultInjection: Sendable, Equatable {
  package static let name = "builtin/fault-injection"

  /// A fault, and the share of requests that get it.
  package struct Fault: Sendable, Equatable {
    package let value: Int
    package let millionths: Int
  }

  /// Milliseconds before a request is forwarded or aborted.
  package private(set) var delay: Fault?
  package private(set) var httpStatus: Fault?
  package private(set) var grpcStatus: Fault?
  /// KiB per second for the body of a response.
  package private(set) var bandwidth: Fault?
  /// The errors in the arguments.
  package private(set) var complaints: [String] = []

  package init(_ arguments: ExtensionArguments) {
    let config = arguments.at("Config")
    let positive = 1...Int(Int32.max)
    if config.value("Delay") != nil { delay = fault(config, "Delay", "Duration", in: positive) }
    if config.value("Bandwidth") != nil { bandwidth = fault(config, "Bandwidth", "Limit", in: positive) }
    if config.value("Abort") != nil {
      let abort = config.at("Abort")
      switch (abort.value("HttpStatus"), abort.value("GrpcStatus")) {
      case (.some, nil): httpStatus = fault(config, "Abort", "HttpStatus", in: 200...599)
      case (nil, .some): grpcStatus = fault(config, "Abort", "GrpcStatus", in: 0...16)
      default: complaints.append("Config.Abort needs a single status; set either HttpStatus or GrpcStatus")
      }
    }
    if complaints.isEmpty, [delay, httpStatus, grpcStatus, bandwidth].allSatisfy({ $0 == nil }) {
      complaints.append("Config has no fault; add Delay, Abort or Bandwidth")
    }
  }

  private mutating func fault(
    _ config: ExtensionArguments, _ block: String, _ name: String, in range: ClosedRange<Int>
  ) -> Fault? {
    let settings = config.at(block)
    guard let value = Double(settings[name]).flatMap({ Int(exactly: $0) }), range.contains(value) else {
      complaints.append(
        "Config.\(block).\(name) must be a whole number from \(range.lowerBound) to \(range.upperBound)")
      return nil
    }
    guard let percentage = Double(settings["Percentage"]), (0...100).contains(percentage) else {
      complaints.append("Config.\(block).Percentage must be a number from 0 to 100")
      return nil
    }
    return Fault(value: value, millionths: Int((percentage * 10_000).rounded()))
  }
}

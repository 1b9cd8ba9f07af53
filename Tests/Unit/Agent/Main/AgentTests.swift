import Testing

@testable import ProconsulAgent

import Configuration
import Testing

@testable import ConsulConfiguration

struct ConfigurationValueTests {
  private static let cases: [(String, ConfigType, ConfigContent?)] = [
    (" a\n", .string, .string(" a\n")), ("30\r\n", .int, .int(30)), ("3.5", .int, nil), ("3.5", .double, .double(3.5)),
    ("Yes", .bool, .bool(true)), ("", .bool, nil), ("", .intArray, .intArray([])),
    ("1, 2", .intArray, .intArray([1, 2])),
    ("1,,2", .intArray, nil), ("[1, 2]", .intArray, .intArray([1, 2])),
    (#"["a,b"]"#, .stringArray, .stringArray(["a,b"])),
  ]

  @Test(arguments: cases) func `A value has the type that is asked for, or none`(
    text: String, type: ConfigType, expected: ConfigContent?
  ) {
    #expect(KeySnapshot.content(Array(text.utf8), as: type) == expected)
  }
}

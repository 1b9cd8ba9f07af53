import Testing

@Suite struct VirtualIPSettingsTests {
  @Test(arguments: [("v4", "10.0.0.0/30", "10.0.0.0/31"), ("v6", "fd00::/64", "10.0.0.0/8")])
  func aRangeMustHaveRoomAndBeOfItsFamily(family: String, usable: String, unusable: String) {
    let option = "virtual_ip_cidr_\(family)"
    #expect(refusal("connect { \(option) = \"\(usable)\" }") == nil)
    #expect(refusal("connect { \(option) = \"\(unusable)\" }")?.contains("connect.\(option): cannot assign") == true)
  }
}

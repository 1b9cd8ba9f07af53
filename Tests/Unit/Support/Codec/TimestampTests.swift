import Testing

@testable import ProconsulCodec

struct TimestampTests {
  @Test(
    arguments: [
      ("2027-01-10T07:06:33Z", 1_799_564_793, 0), ("2027-01-10T07:06:33-05:00", 1_799_582_793, 0),
      ("2027-01-10T07:06:33+23:59", 1_799_478_453, 0),
      ("2027-01-10T07:06:33.123456789987Z", 1_799_564_793, 123_456_789),
      ("2027-01-10T07:06:33,05+00:00", 1_799_564_793, 50_000_000), ("2024-02-29T00:00:00Z", 1_709_164_800, 0),
      ("1969-12-31T23:59:59Z", -1, 0), ("0001-01-01T00:00:00Z", -62_135_596_800, 0),
      ("9999-12-31T23:59:59Z", 253_402_300_799, 0),
    ] as [(String, Int64, Int32)])
  func timesAreReadExactly(text: String, seconds: Int64, nanoseconds: Int32) throws {
    let time = try #require(Timestamp(text))
    #expect(time == Timestamp(unixSeconds: seconds, nanoseconds: nanoseconds))
    #expect(Timestamp(time.description) == time)
  }

  @Test(arguments: [
    "07:06:33Z-05:00", "07:06:33_05:00", "07:06:33Zulu", "07:06:33z", "07:06:33", "07:06:33.Z", "07:06:33-0500",
    "07:06:33+05:00x", "07:06:33+05x00", "07:06:33+99:00", "07:06:60Z", "24:00:00Z", "07x06x33Z", "07:06:33Z ",
  ])
  func malformedTimesOfDayAreRefused(time: String) { #expect(Timestamp("2027-01-10T" + time) == nil) }

  @Test(arguments: [
    "2027-02-29T", "2027-04-31T", "2027-13-01T", "2027-01-00T", "2027-1-10T", "2027-01-10 ", "2027-01-10t",
  ])
  func malformedDatesAreRefused(date: String) { #expect(Timestamp(date + "07:06:33Z") == nil) }

  @Test func theUnsetTimeIsThatOfGo() { #expect(Timestamp().description == "0001-01-01T00:00:00Z") }
}

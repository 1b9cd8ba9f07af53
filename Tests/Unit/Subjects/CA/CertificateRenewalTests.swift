import Model
import NIOCore
import ProconsulCA
import Testing

@Suite struct CertificateRenewalTests {
  @Test(
    arguments: [(0, 500...660), (400, 100...260), (900, 1...1), (-1, 10...20), (-86400, 10...20)]
      as [(Int64, ClosedRange<Int64>)])
  func aCertificateIsRenewedAfterHalfOfItsLifeOrSoonIfThatHasNotBegun(age: Int64, seconds: ClosedRange<Int64>) {
    var certificate = IssuedCertificate()
    certificate.validAfter = Timestamp(unixSeconds: 100_000)
    certificate.validBefore = Timestamp(unixSeconds: 101_000)
    let delay = certificate.untilRenewal(now: Timestamp(unixSeconds: 100_000 + age))
    #expect(seconds.contains(delay.nanoseconds / 1_000_000_000))
  }
}

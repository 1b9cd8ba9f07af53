import Basics
import Crypto
import CryptoExtras
import ProconsulTestSeed
import SwiftASN1
import Testing
import X509

@testable import ProconsulCertificates

struct PrivateKeyTests {
  @Test(arguments: [PrivateKey.Kind.p256, .p384, .p521, .rsa(bits: 2048)])
  func everyKindRoundTripsThroughPEMAndSigns(kind: PrivateKey.Kind) throws {
    let key = try PrivateKey.generate(kind)
    let read = try PrivateKey(pem: key.pem)
    #expect(read.kind == kind)
    #expect(read.publicKey == key.publicKey)
    #expect(read.pem == key.pem)
    let template = CertificateTemplate(
      .authority(pathLengthMax: nil), subject: SubjectName(commonName: "Root"),
      validity: try Validity(from: 1_800_000_000, days: 1), usages: [.certificateSigning])
    let authority = try CertificateAuthority.root(template, key: read)
    #expect(authority.certificate.isSigned(by: authority.certificate))
    let type = if case .rsa = kind { "RSA" } else { "EC" }
    #expect(key.pem.hasPrefix("-----BEGIN \(type) PRIVATE KEY-----\n"))
  }

  @Test func keysInPKCS8AndBehindOtherBlocksAreRead() throws {
    let key = P256.Signing.PrivateKey()
    let parameters = "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n"
    #expect(try PrivateKey(pem: key.pemRepresentation).kind == .p256)
    #expect(try PrivateKey(pem: parameters + PrivateKey(pem: key.pemRepresentation).pem).kind == .p256)
  }

  @Test func keysOfRSAInPKCS8AreReadAndKnownByTheirLength() throws {
    let key = try _RSA.Signing.PrivateKey(keySize: .bits3072)
    let read = try PrivateKey(pem: key.pkcs8PEMRepresentation)
    #expect(read.kind == .rsa(bits: 3072))
    #expect(try read.publicKey == PrivateKey(pem: key.pemRepresentation).publicKey)
    #expect(read.publicKey.rsaBits == 3072)
    #expect(try PrivateKey.generate(.p256).publicKey.rsaBits == nil)
  }

  @Test func linesMayHaveAnyLengthAndMayBeIndented() throws {
    let key = try PrivateKey.generate(.p256)
    let lines = key.pem.split(separator: "\n").map(String.init)
    let (first, body, last) = (lines[0], lines.dropFirst().dropLast().joined(), lines[lines.count - 1])
    let halves = [body.prefix(70), body.dropFirst(70)].map(String.init)
    for text in [
      "\(first)\n\(body)\n\(last)", "\(first)\r\n\(halves[0])\r\n\(halves[1])\r\n\(last)\r\n",
      "Bag Attributes\n" + lines.map { "  \($0) \n" }.joined(), "\(first)\n\(halves[0])\n\n\(halves[1])\n\(last)\n\n",
    ] {
      #expect(try PrivateKey(pem: text).publicKey == key.publicKey)
    }
    #expect(try PEMText.blocks("\(first)\n\(body)\n\(last)\(first)\n\(body)\n\(last)", what: "key").count == 2)
    #expect(throws: CertificatesError.self) { try PrivateKey(pem: "\(first)\n\(body)") }
  }

  @Test(arguments: [0, 512, 1024, 2047, 2049, 1 << 20])
  func invalidSizesAreRejected(bits: Int) {
    #expect(throws: CertificatesError.self) { try PrivateKey.generate(.rsa(bits: bits)) }
  }

  @Test func missingKeyIsReported() throws {
    for text in ["", "junk", try SigningRequestTests.request().pem] {
      #expect(throws: CertificatesError.self) { try PrivateKey(pem: text) }
    }
  }
}

struct SigningRequestTests {
  static func request() throws -> SigningRequest {
    try SigningRequest(
      subject: SubjectName(commonName: "n1"),
      names: AlternativeNames(dnsNames: ["n1.test"], addresses: ["127.0.0.1"], uris: ["spiffe://x.consul/agent/n1"]),
      key: try PrivateKey.generate(.p256))
  }

  @Test func requestKeepsItsNames() throws {
    let request = try Self.request()
    let read = try SigningRequest(pem: request.pem)
    #expect(read.names == request.names)
    #expect(read.publicKey == request.publicKey)
  }

  @Test func modifiedRequestIsRejected() throws {
    let request = try Self.request()
    let changed = try SigningRequest(
      subject: SubjectName(commonName: "n1"), names: AlternativeNames(dnsNames: ["n1.test"]),
      key: try PrivateKey.generate(.p256))
    // The last bytes of a request are its signature.
    var der = request.der
    for index in der.indices.suffix(8) { der[index] ^= 0x55 }
    #expect(throws: CertificatesError.self) { try SigningRequest(pem: PEMText.requestText(der)) }
    #expect(throws: Never.self) { try SigningRequest(pem: changed.pem) }
  }

  @Test func damageIsRefusedOrBreaksTheSignature() throws {
    var random = SeededRandom(seed: TestSeed.value)
    func damaged(_ original: [UInt8]) -> [UInt8] {
      var bytes = original
      for _ in 0..<Int.random(in: 1...4, using: &random) {
        bytes[Int.random(in: bytes.indices, using: &random)] = UInt8.random(in: .min ... .max, using: &random)
      }
      if Bool.random(using: &random) { bytes.removeLast(Int.random(in: 0..<bytes.count, using: &random)) }
      return bytes
    }
    let key = try PrivateKey.generate(.p256)
    let template = CertificateTemplate(
      .leaf, subject: SubjectName(commonName: "x"), validity: try Validity(from: 1_800_000_000, days: 1), usages: [])
    let certificate = try CertificateAuthority.root(template, key: key).certificate
    let request = try Self.request()
    #expect(certificate.isSigned(by: certificate))
    for _ in 0..<400 {
      for der in [damaged(certificate.der), damaged(request.der)] {
        if let read = try? SignedCertificate(pem: PEMText.certificateText(der)) {
          #expect(try SignedCertificate(pem: read.pem).names == read.names)
          let isIntact = read.certificate.tbsCertificateBytes == certificate.certificate.tbsCertificateBytes
          #expect(isIntact || !read.isSigned(by: certificate), "\(der)")
        }
        if let read = try? SigningRequest(pem: PEMText.requestText(der)) {
          #expect(read.publicKey == request.publicKey, "\(der)")
          #expect(read.names == request.names, "\(der)")
          #expect(read.commonNames == request.commonNames, "\(der)")
        }
      }
      // Nothing protects the digits of a key, so damage may give another one.
      var text = Array(key.pem.utf8)
      text[Int.random(in: text.indices, using: &random)] = UInt8.random(in: .min ... .max, using: &random)
      if let read = try? PrivateKey(pem: String(decoding: text, as: UTF8.self)) {
        #expect(try PrivateKey(pem: read.pem).publicKey == read.publicKey)
      }
    }
  }
}

extension PEMText {
  static func certificateText(_ der: [UInt8]) -> String { PEMDocument(type: "CERTIFICATE", derBytes: der).pemString }
  static func requestText(_ der: [UInt8]) -> String {
    PEMDocument(type: "CERTIFICATE REQUEST", derBytes: der).pemString
  }
}

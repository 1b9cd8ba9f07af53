import Model
import ProconsulCertificates
import ProconsulMeshRules
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

/// Certificates with their keys in config entries, as they are written by tools.
@Suite struct InlineCertificateTests {
  private static func certified(_ key: PrivateKey) throws -> SignedCertificate {
    let template = CertificateTemplate(
      .leaf, subject: SubjectName(commonName: "gw.example.com"), validity: try Validity(from: 1_800_000_000, days: 30),
      usages: [.digitalSignature])
    return try CertificateAuthority.root(template, key: key).certificate
  }

  /// What is wrong with a pair; nil for one that is taken.
  private func problem(certificate: String, key: String) -> String? {
    var entry = InlineCertificate(name: "c")
    (entry.certificate, entry.privateKey) = (certificate, key)
    do throws(ConfigEntryError) {
      _ = try ConfigEntry(entry).prepared(CertificateFacts())
      return nil
    } catch {
      return error.description
    }
  }

  @Test(arguments: [PrivateKey.Kind.rsa(bits: 2048), .rsa(bits: 4096), .p256, .p384, .p521])
  func `a pair of any kind is taken, also with the chain of its issuers`(_ kind: PrivateKey.Kind) throws {
    let key = try PrivateKey.generate(kind)
    let certificate = try Self.certified(key).pem
    #expect(problem(certificate: certificate, key: key.pem) == nil)
    let issuer = try Self.certified(try PrivateKey.generate(.p256)).pem
    #expect(problem(certificate: certificate + issuer, key: key.pem) == nil)
    #expect(problem(certificate: issuer + certificate, key: key.pem) != nil)
  }

  @Test func `halves of different pairs are refused`() throws {
    let (one, other) = (try PrivateKey.generate(.rsa(bits: 2048)), try PrivateKey.generate(.rsa(bits: 2048)))
    let curve = try PrivateKey.generate(.p256)
    let certificate = try Self.certified(one).pem
    #expect(
      problem(certificate: certificate, key: other.pem)
        == "PrivateKey belongs to another certificate; supply the key that Certificate was issued for")
    #expect(
      problem(certificate: certificate, key: curve.pem)
        == "PrivateKey and Certificate use different algorithms; supply the key that the certificate was issued for")
    #expect(problem(certificate: certificate, key: "abc") == "PrivateKey holds no readable key; paste it in PEM format")
    #expect(
      problem(certificate: "def", key: one.pem) == "Certificate holds no readable certificate; paste it in PEM format")
  }

  @Test func `an RSA key that is too short is called so, whatever is certified`() {
    #expect(problem(certificate: "", key: Self.short) == "the RSA key is too weak; generate one with 2048 bits or more")
  }

  /// 1024 bits.
  private static let short = """
    -----BEGIN RSA PRIVATE KEY-----
    MIICXAIBAAKBgQDIME8vkd4F/l5WtXCQ5iQ6Fu2PKjgxLOdxS/ttftWVwwZQbaZA
    LuINckkMGWNq4tO4wDLd4Pk01O5GIWNuTgdvx5IgJWRih3aI2apRygFHu2Jg0X9s
    S8YpMpykaFU82/Z0VfwpclOeCwVU19JGcrtiog25IFSgjRbDXZYu5OeEZwIDAQAB
    AoGAa44hDVLWseuvrfB/0SoFLryg1/l8BVe15ZZIONUbVgJZQx8WYoeN5mGPw5Nk
    acoCrNF+wt0bp3n7puxLark7nqu8x8uLF3ChkL6JuzPwXkexeU3Me0pGPxSi2dKK
    uCoW8yPFJ0AWj5T7Vqq5Y1/d8BlOxtK1FNMIdm1dXpZ1DYECQQD2dK+kvFp1pIuN
    Xynsp3OO4FCwasA1XvD8Ixf3k09vQaycotJM3LuFBGLLrP4KSxa5SMdDBL1Ms730
    xojsX+EnAkEAz/Dwvme5dqWbnIbgizv1znlJnztjAbUkSQtGNle+nI86AqXIJjbx
    j+RgCq015x3mlEIpsrU4LUcoS1hvXRrKwQJBAJss/SqMLajE4dkxggQvquLa+fMa
    Q8tW7ATVU9HePrWedEBrhF5A3RDzogD7+zgf7z7aRBw+b7JLud7U4oFyHSECQGlF
    5uvOoXNy1jxBgI6c9Y3pk588tpwXs94TCiHa/FJQpKLQgWrvaA5cJU9ib6apWaH3
    eRrTajRqEPlMNV0igkECQFQzw6Nq2wRDt6VjxHNbjRRp+GwSTwUcZFR9rQM3L3of
    VJ5I8j022vG3jdH646Q2uPs2ddnBxIJVO1qIwKl1ql0=
    -----END RSA PRIVATE KEY-----
    """
}

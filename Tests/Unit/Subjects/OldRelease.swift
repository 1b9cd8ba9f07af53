import Foundation
import Model

@testable import ProconsulKernel
@testable import ProconsulStore

/// Archives of older releases. The bytes are those of Consul 1.8.7: records of an archive and a command of a log, each with its
/// type.
enum OldRelease {
  /// `web => db`, denied, with a description and metadata.
  static let webToDB = bytes(
    """
    DN4AEaZBY3Rpb26kZGVueatDcmVhdGVJbmRleBCpQ3JlYXRlZEF0rwEAAAAO4r5BrAHHCAz//6tEZWZhdWx0QWRkcqCrRGVmYXVsdFBvcnQAq0Rlc2NyaXB0
    aW9urG5vIHdlYiBhdCBkYq1EZXN0aW5hdGlvbk5Tp2RlZmF1bHSvRGVzdGluYXRpb25OYW1lomRipEhhc2jaACA5UqjHkc65eIciH3phbhZ6AXLNvZQHHuWz
    bf4hU/CuGaJJRNoAJDdkOTlmZTZlLTljNzctYjM0ZS0zZmY3LWRmN2E0ODRmNzI1OKRNZXRhgaVvd25lcqNvcHOrTW9kaWZ5SW5kZXgQqlByZWNlZGVuY2UJ
    qFNvdXJjZU5Tp2RlZmF1bHSqU291cmNlTmFtZaN3ZWKqU291cmNlVHlwZaZjb25zdWypVXBkYXRlZEF0rwEAAAAO4r5BrAHHCAz//w==
    """)

  /// `* => db`, allowed.
  static let anyToDB = bytes(
    """
    DN4AEaZBY3Rpb26lYWxsb3erQ3JlYXRlSW5kZXgRqUNyZWF0ZWRBdK8BAAAADuK+QawFJVqV//+rRGVmYXVsdEFkZHKgq0RlZmF1bHRQb3J0AKtEZXNjcmlw
    dGlvbqCtRGVzdGluYXRpb25OU6dkZWZhdWx0r0Rlc3RpbmF0aW9uTmFtZaJkYqRIYXNo2gAgQp+TOWbiYu6g6RauACCHg5GwIm43/LNs4nSTL2XMJy6iSUTa
    ACQ2ZTdkYzljYS1jZTE1LWJlNDAtYmY2OS1hYzk2Y2M1ZDQwNjikTWV0YYCrTW9kaWZ5SW5kZXgRqlByZWNlZGVuY2UIqFNvdXJjZU5Tp2RlZmF1bHSqU291
    cmNlTmFtZaEqqlNvdXJjZVR5cGWmY29uc3VsqVVwZGF0ZWRBdK8BAAAADuK+QawFJVqV//8=
    """)

  /// `api => *`, denied.
  static let apiToAny = bytes(
    """
    DN4AEaZBY3Rpb26kZGVueatDcmVhdGVJbmRleBKpQ3JlYXRlZEF0rwEAAAAO4r5BrAdcEpT//6tEZWZhdWx0QWRkcqCrRGVmYXVsdFBvcnQAq0Rlc2NyaXB0
    aW9uoK1EZXN0aW5hdGlvbk5Tp2RlZmF1bHSvRGVzdGluYXRpb25OYW1loSqkSGFzaNoAIIBWh589MuRKdxMkK9ay84V4P4DXs+AbYSnLVzd3XaskoklE2gAk
    OWE3OWQxOWItYTg0NC0wZmQwLWZmYTgtOGVlY2NjZWI1MmI5pE1ldGGAq01vZGlmeUluZGV4EqpQcmVjZWRlbmNlBqhTb3VyY2VOU6dkZWZhdWx0qlNvdXJj
    ZU5hbWWjYXBpqlNvdXJjZVR5cGWmY29uc3VsqVVwZGF0ZWRBdK8BAAAADuK+QawHXBKU//8=
    """)

  /// The command that made `webToDB`.
  static let creation = bytes(
    """
    DISqRGF0YWNlbnRlcqNkYzGpSW50ZW50aW9u3gARpkFjdGlvbqRkZW55q0NyZWF0ZUluZGV4AKlDcmVhdGVkQXSvAQAAAA7ivkGsAccIDP//q0RlZmF1bHRB
    ZGRyoKtEZWZhdWx0UG9ydACrRGVzY3JpcHRpb26sbm8gd2ViIGF0IGRirURlc3RpbmF0aW9uTlOnZGVmYXVsdK9EZXN0aW5hdGlvbk5hbWWiZGKkSGFzaNoA
    IDlSqMeRzrl4hyIfemFuFnoBcs29lAce5bNt/iFT8K4ZoklE2gAkN2Q5OWZlNmUtOWM3Ny1iMzRlLTNmZjctZGY3YTQ4NGY3MjU4pE1ldGGBpW93bmVyo29w
    c6tNb2RpZnlJbmRleACqUHJlY2VkZW5jZQmoU291cmNlTlOnZGVmYXVsdKpTb3VyY2VOYW1lo3dlYqpTb3VyY2VUeXBlpmNvbnN1bKlVcGRhdGVkQXSvAQAA
    AA7ivkGsAccIDP//ok9wpmNyZWF0ZaVUb2tlbtoAJDExMTExMTExLTIyMjItMzMzMy00NDQ0LTU1NTU1NTU1NTU1NQ==
    """)

  /// The state stream with these records, up to index 40.
  static func archive(_ records: [[UInt8]]) -> [UInt8] {
    var header = SnapshotHeader()
    header.lastIndex = 40
    return header.messagePack + records.flatMap { $0 }
  }

  private static func bytes(_ text: String) -> [UInt8] {
    Array(Data(base64Encoded: text, options: .ignoreUnknownCharacters) ?? Data())
  }
}

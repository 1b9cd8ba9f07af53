import Testing

@testable import ProconsulRaft

@Suite("Addresses of the other servers") struct PeerAddressesTests {
  private let listed = RaftServer(id: "b", address: "listed")

  @Test func theLatestAddressCounts() {
    var addresses = PeerAddresses(own: "own")
    #expect(addresses.address(of: listed, told: nil) == "listed")
    #expect(addresses.address(of: listed, told: "gossip") == "gossip")
    addresses.heard("b", at: "said")
    #expect(addresses.address(of: listed, told: "gossip") == "said")
    #expect(addresses.address(of: listed, told: "moved") == "moved")
    addresses.heard("b", at: "said")
    #expect(addresses.address(of: listed, told: "moved") == "moved")
    #expect(addresses.address(of: RaftServer(id: "c", address: "c"), told: nil) == "c")
  }

  @Test func anUnreachableServerIsTriedAtItsOtherAddresses() {
    var addresses = PeerAddresses(own: "own")
    addresses.heard("b", at: "said")
    var asked: [ServerAddress?] = []
    for _ in 0..<6 {
      let address = addresses.address(of: listed, told: "gossip")
      asked.append(address)
      addresses.missed("b", at: address ?? "")
    }
    #expect(asked == ["gossip", "said", "listed", "gossip", "said", "listed"])
  }

  @Test func aWorkingAddressIsKept() {
    var addresses = PeerAddresses(own: "own")
    #expect(addresses.address(of: listed, told: "gossip") == "gossip")
    addresses.missed("b", at: "gossip")
    for _ in 0..<3 {
      #expect(addresses.address(of: listed, told: "gossip") == "listed")
      addresses.found("b", at: "listed")
    }
  }

  @Test func aRequestFromAServerRestoresItsAddress() {
    var addresses = PeerAddresses(own: "own")
    addresses.heard("b", at: "said")
    addresses.missed("b", at: "said")
    #expect(addresses.address(of: listed, told: nil) == "listed")
    addresses.heard("b", at: "said")
    #expect(addresses.address(of: listed, told: nil) == "said")
  }

  @Test func theOwnAddressIsNeverUsedForAPeer() {
    var addresses = PeerAddresses(own: "listed")
    #expect(addresses.address(of: listed, told: nil) == nil)
    #expect(addresses.address(of: listed, told: "gossip") == "gossip")
  }
}

// Basics: values and clocks that rooms need which otherwise have nothing in common.
//
//   IPAddress, CIDR                   addresses and networks: configuration, the catalog and gossip mean the same ones
//   SeededRandom                      chance that a seed repeats, so that simulations and fuzz tests can be replayed
//   MonotonicClock, WallClock         the two questions about time that the operating system answers
//   Hexadecimal, PercentEncoding      bytes as text that is safe elsewhere
//
// It stands below all rooms and depends on the standard library and the C library alone. What belongs here is used by at
// least two rooms that do not depend on each other, and knows nothing of Consul: whatever is part of a record or of a
// protocol has its place in `Model` or in the room that speaks the protocol.

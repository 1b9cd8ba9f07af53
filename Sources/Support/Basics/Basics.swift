// Basics: values and clocks shared by otherwise unrelated modules.
//
//   IPAddress, CIDR                   addresses and networks: configuration, the catalog and gossip mean the same ones
//   SeededRandom                      seeded random numbers, so that simulations and fuzz tests can be replayed
//   MonotonicClock, WallClock         the clocks of the operating system
//   Platform                          the C library of Linux or macOS, for the client library's modules
//   Hexadecimal, PercentEncoding      encodings of bytes as strings
//   Array.partitionPoint              binary search
//   CompactReads                      keeps idle connections from holding large buffers
//
// It is the lowest module and depends on the standard library and the C library alone. What belongs here is used by at
// least two modules that do not depend on each other, and knows nothing of Consul: whatever is part of a record or of a
// protocol belongs in `Model` or in the module that implements the protocol.

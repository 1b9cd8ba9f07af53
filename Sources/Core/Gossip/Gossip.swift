// Gossip: the members of a pool, failure detection, and the messages that members broadcast.
//
//   GossipPool ──► GossipReactor ──► SerfCore ──► SwimCore       membership (pure values, no I/O)
//                       │               │             │
//                       │               │             └──► PacketCodec   bytes: label, encryption, checksum, compression
//                       │               └──► members, intents, user events, queries, keys, coordinates, snapshot
//                       └──► one event loop with a UDP and a TCP socket, one thread for files
//
// What it owns: the member table, failure detection, Lamport clocks, encryption keys, network coordinates, the snapshot file
// with which a node rejoins, and the wire formats of memberlist 0.5 and Serf 0.10.
//
// What it must not know: the meaning of tags (servers, datacenters), the catalog, Raft, HTTP, configuration files. A function
// passed to the pool decides who may join.
//
// Where to start reading: `SwimCore` detects failures (`Membership/`, one file per duty); `SerfCore` adds members with tags,
// intents, events and queries (`Serf/`). Both are values without a clock: the simulations in the tests run the production code
// with virtual time, packet loss and partitions, from a seed. `Driver/` connects them to sockets.
//
// References in comments: wire/gossip.md describes the bytes and rules; SWIM is Das, Gupta, Motivala, "SWIM: Scalable
// Weakly-consistent Infection-style Process Group Membership Protocol" (2002); Lifeguard is Dadgar, Phillips, Currey,
// "Lifeguard: Local Health Awareness for More Accurate Failure Detection" (2018).

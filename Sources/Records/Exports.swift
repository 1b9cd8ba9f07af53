// # Model
//
// The records of Consul's API, Raft log and snapshots, shared by the agent and the client library. Each record lists its fields
// once, in its schema, from which JSON, MessagePack and filters follow. This module performs no I/O.

// Records consist of addresses, durations, timestamps and the like, so `import Model` brings these types, too.
@_exported public import struct Basics.CIDR
@_exported public import struct Basics.ConnectionFailure
@_exported public import struct Basics.IPAddress
@_exported public import ProconsulCodec

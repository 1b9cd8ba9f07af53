// Records consist of addresses, durations, timestamps and the like, so `import Model` brings these types, too.
@_exported import struct Basics.CIDR
@_exported import struct Basics.IPAddress
@_exported import ProconsulCodec

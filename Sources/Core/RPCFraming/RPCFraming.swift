/// # RPCFraming
///
/// The framing of the server port: the first byte that selects a protocol and the messages of net/rpc (`NetRPC/`), and
/// the multiplexing of streams over one connection (`Yamux/`). Its types are pure cores that take bytes and time and
/// return messages and events. This module knows no sockets and no RPC methods; `ProconsulRPC` adds both.

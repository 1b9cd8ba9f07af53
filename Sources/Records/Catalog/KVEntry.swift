/// A key of the key-value store with its value and lock.
public struct KVEntry: Record {
  /// How many times the key has been locked.
  public var lockIndex: UInt64 = 0
  public var key = ""
  /// Opaque to the store; clients use it to mark kinds of values.
  public var flags: UInt64 = 0
  public var value = Bytes()
  /// The session that holds the lock, or "".
  public var session = ""
  public var scope = Scope.default
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0
  /// When the leader deletes the key; unset for a key without a TTL.
  public var expirationTime = Timestamp()

  public init() {}

  public static let schema = Schema<KVEntry>("structs.DirEntry") {
    $0.field("LockIndex", \.lockIndex)
    $0.field("Key", \.key)
    $0.field("Flags", \.flags)
    $0.field("Value", \.value)
    $0.field("Session", \.session, .omitEmpty)
    $0.scope(\.scope)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
    $0.field("ExpirationTime", \.expirationTime, [.omitEmpty, .omitEmptyOnWire])
  }
}

extension KVEntry {
  /// The JSON member with the raw bytes of a key that is not valid UTF-8, since `Key` shows invalid bytes as U+FFFD.
  /// Clients that do not know the member ignore it.
  public static let keyBytesMember = "KeyBase64"
}

extension Row<KVEntry> {
  /// Writes the entry as the API shows it.
  public func encodeAnswer(_ writer: inout JSONWriter) {
    if value.key.isUTF8Outside { return encodeJSON(&writer) }
    writer.beginObject()
    value.encodeJSONMembers(&writer)
    writer.member(KVEntry.keyBytesMember)
    value.key.withWireBytes { writer.base64($0) }
    writer.endObject()
  }
}

package import Model
package import ProconsulStore

extension StateSnapshot {
  /// One key.
  package func kvEntry(_ key: String) -> QueryResult<Row<KVEntry>?> {
    let row = tables.kv[exact: key]
    return QueryResult(index: row?.value.modifyIndex ?? kvTableIndex, value: row, watch: [.key(key)])
  }

  /// All keys that start with `prefix`, with their values, in byte order.
  ///
  /// - Parameter visibility: hides keys that the token may not read.
  package func kvEntries(prefix: String, visibility: KeyVisibility? = nil) -> QueryResult<Listing<Row<KVEntry>>> {
    let rows = tables.kv.rows
    let entries = Listing {
      var cursor = VisibleKeyCursor(rows, prefix: .exact(prefix), visibility: visibility)
      return { cursor.next() }
    }
    return QueryResult(index: kvListIndex(prefix), value: entries, watch: [.keyPrefix(prefix)])
  }

  /// The names of all keys that start with `prefix`, in byte order. Names are truncated after the first `separator` behind the
  /// prefix and listed once; the keys below them are skipped. An empty separator truncates nothing.
  ///
  /// - Parameter visibility: hides keys that the token may not read.
  package func kvKeys(prefix: String, separator: String, visibility: KeyVisibility? = nil) -> QueryResult<
    Listing<String>
  > {
    let rows = tables.kv.rows
    let names = Listing {
      var cursor = KeyNameCursor(rows, prefix: .exact(prefix), separator: .exact(separator), visibility: visibility)
      return { cursor.next() }
    }
    return QueryResult(index: kvListIndex(prefix), value: names, watch: [.keyPrefix(prefix)])
  }

  /// Whether any key that starts with `prefix` is hidden.
  package func hidesKeys(prefix: String, from visibility: KeyVisibility) -> Bool {
    if let allowsAll = visibility.allowsAll(prefix) {
      return !allowsAll && tables.kv.rows.identity(prefix: .exact(prefix)) != nil
    }
    return VisibleKeyCursor.hidesSome(of: tables.kv.rows, prefix: .exact(prefix), from: visibility)
  }

  private var kvTableIndex: UInt64 {
    max(tables.index(of: IndexName.kvs), tables.index(of: IndexName.tombstones))
  }

  /// The index of a list is the highest of its entries and tombstones.
  private func kvListIndex(_ prefix: String) -> UInt64 {
    if prefix.isEmpty { return kvTableIndex }
    let key = Key.exact(prefix)
    let newest = max(tables.kv.rows.newest(prefix: key), tables.tombstones.rows.newest(prefix: key))
    return newest == 0 ? kvTableIndex : newest
  }
}

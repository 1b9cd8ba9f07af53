/// # SnapshotArchive
///
/// The file format of `consul snapshot save`: a gzip-compressed tar archive of `meta.json`, `state.bin` and
/// `SHA256SUMS` (wire/snapshot.md). Archives are written and read in pieces, so their size is not limited by memory.
/// This module can split a state into its records, but only the subjects know what those mean.

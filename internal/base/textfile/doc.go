// Package textfile reads text files from users: certificates, keys, proposals, ballots,
// constitutions, receipts, configuration and sources of applications. It accepts the
// encodings in which editors, Windows and PowerShell save them.
//
// UTF-8 is read with or without a byte-order mark, UTF-16 only with one. Any other encoding
// is refused with the position of the first wrong byte. Otherwise a text in a Windows code
// page would be stored with wrong characters, perhaps in a public ledger.
//
// JSON with a key that appears twice, or that has no effect, would be read as something else than
// its author meant. UnmarshalUnique, UnmarshalStrict and CheckKeys find such keys. encoding/json/v2
// can only fail at the first of them. Callers also need to warn of all unknown keys, and to name the one that was meant.
//
// Do not use the package for binary files (COSE messages, CBOR, ledgers, snapshots,
// signatures), for files of which only the digest counts, or for files that Synod writes
// for itself. For the last ones, use package wholefile.
//
// The package starts no goroutine and is safe for concurrent use.
package textfile

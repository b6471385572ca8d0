// Package unpack finds the files of a ledger in what a user has downloaded: a backup's tar archive, also
// compressed or packed again by another tool, its unpacked directory, or single ledger files.
//
// It verifies nothing: it only returns directories for the verifiers. An archive is hostile. It is read once,
// as a stream, into a temporary directory, and is refused unless it is whole and has only plain files and
// directories, each once and below its top. portal/src/verify/archive.ts has the same rules for browsers.
//
// The package starts no goroutine of its own. It catches SIGPIPE while it has temporary files.
package unpack

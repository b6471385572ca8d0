// Package backupstore keeps files by key, in a directory or in a bucket with the S3 protocol. Package backup decides
// which files a backup has, and checks them: this package believes what a store says.
//
// Errors and String never contain credentials. The package starts no goroutine of its own.
//
// Reading order: store.go, keys.go, dir.go, s3.go, s3retry.go, s3body.go (the stores); open.go, s3keys.go, s3ambient.go
// (addresses and credentials); lock.go, versions.go, uploads.go (what a store keeps after a deletion); presign.go,
// presign_read.go (access to a single backup).
package backupstore

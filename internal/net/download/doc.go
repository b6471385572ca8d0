// Package download reads one file over HTTP, with as many range requests as it takes.
//
// The server may be hostile. So each response must continue the same file at the right byte, stay
// within the announced size, and keep up progress.RateMin. Nothing here vouches for the content: the
// caller verifies the whole file.
package download

// Package glob finds files by a pattern in a directory that a user has named.
package glob

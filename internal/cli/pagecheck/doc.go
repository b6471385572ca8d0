// Package pagecheck has only tests. They compare the command tree of synod with the pages of the manual,
// and with the scripts in internal/cli/testdata/script. They run no service.
//
// Go runs all tests of a package again if one of them has read a file that has changed. The tests of
// package cli take minutes, so a test that reads a page belongs here.
//
// With -update, they rewrite docs/reference/cli.md.
package pagecheck

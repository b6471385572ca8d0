// Package ccf has scripts that run CCF's own suites on our binaries: see README.md. Its test is of the page that they write.
package ccf

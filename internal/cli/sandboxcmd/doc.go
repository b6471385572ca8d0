// Package sandboxcmd has synod sandbox. ccf.go translates the options of CCF's sandbox.sh. It
// builds only on Linux, without the tag nonodes.
//
// The package starts no goroutine.
package sandboxcmd

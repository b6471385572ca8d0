// Package selftestcmd is the command synod selftest. It runs a service of one node on confidential
// hardware, and reports which of the steps work that no test without such hardware can run.
//
// The report is meant to be shared, so it has no key and identifies no chip.
//
// Goroutines: those of packages launcher and vm, which end with the node.
//
// Reading order: selftest.go (the command), run.go (the steps), service.go (the member's part),
// local.go (a node on this machine), qemu.go (a node in the measured image), image.go (the values of
// an image), report.go.
package selftestcmd

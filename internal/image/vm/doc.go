// Package vm runs the measured image as a QEMU machine, without root.
//
// [Probe] finds out what a host can do. [MakeDisk] packs a directory as a machine's data disk, and
// [ExtractDisk] reads the disk of a stopped machine. [Start] runs a [Machine]: confidential on AMD SEV-SNP,
// or virtual.
//
// Machines have QEMU's user-mode network. The host reaches them through forwarded ports of 127.0.0.1. They
// reach that address of the host as [HostAddress], but only at the ports of their peers.
//
// Invariant: what a guest writes to its disk or its serial ports chooses no path on the host, and takes
// no more memory or disk than a stated limit.
//
// What it is not: it knows nothing of a node's configuration (package launch does), and restarts nothing.
//
// Goroutines: five for each running machine. Two read its serial ports, two filter its frames, and one waits for its end.
//
// Reading order: machine.go, start.go, filter.go, status.go, ports.go, disk.go, extract.go, probe.go.
package vm

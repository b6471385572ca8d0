// Package qemu runs each node of a network as a QEMU machine of the measured image, on this computer. It is
// a driver of package provision.
//
// It builds on package process, which keeps, finds and stops the nodes, and has their logs. The process that
// stands for a node is [Run]: it starts QEMU, and passes on signals, certificates and the exit code. A node's
// directory also has:
//
//	machine.json  the machine and its ports
//	disk.raw      its data disk
//	unpacked      exists once the disk's files were copied into the directory, after the machine's end
//
// Each machine has three forwarded ports of 127.0.0.1. It publishes the one for clients as 127.0.0.1, and the two
// for other nodes as vm.HostAddress. Of the host's loopback ports, it reaches only those two of each node of its network.
//
// Invariants:
//
//   - A release keeps the launch document and the CPUs with which it was added: members vote on their
//     digests. A confidential release never runs on a virtual machine.
//   - Nothing reads a disk while its machine runs.
//   - A recovery leaves a disk out only because of what is on it, and not because this computer has failed to read it.
//
// The package runs on Linux only.
//
// Reading order: settings.go, release.go, driver.go, run.go, unpack.go, endorsements.go.
package qemu

// Package guest is the first process of the measured image. It prepares the machine, runs one node,
// and powers off. The host chooses all its inputs: command line, disk, network and devices.
//
// Invariants:
//   - The launch document is read once. It is bound to the evidence before it is parsed.
//   - The node gets an interface to evidence only if the document was bound through it. Its /dev
//     is a new directory, so a device that appears later never reaches it.
//   - The node is not root. Its environment, arguments and paths are not the host's.
//   - The init has no secret, so its errors can show none.
//
// Goroutines wait for the power button, renew the DHCP lease, correct the clock, and wait for the
// node. They end with the machine.
//
// Reading order: main_linux.go, bind.go, tee_linux.go, disk_linux.go, files_linux.go, lease.go,
// network_linux.go, clock_linux.go, system_linux.go, node_linux.go.
package guest

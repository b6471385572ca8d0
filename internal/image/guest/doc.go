// Package guest is the first process of the measured image. It prepares the machine, runs one node,
// and powers off. With a seat, it runs one node after the other, until the power button is pressed.
// The host chooses all its inputs: command line, disk, network and devices.
//
// Invariants:
//   - The launch document is read once. It is bound to the evidence before it is parsed.
//   - The node gets an interface to evidence only if the document was bound through it. Its /dev
//     is a new directory, so a device that appears later never reaches it.
//   - The node is not root. Its environment, arguments and paths are not the host's.
//   - The init's only secret is the key of a seat's host. It is in no error, and no path leads the node to it.
//   - Each node's configuration comes from launch.Merge, so a seat can give it only what a host can.
//   - The disk is mounted without links, devices and programs. That protects the init while the host
//     changes the disk: the checks at the boot only give clear reasons.
//
// Goroutines wait for the power button, renew the DHCP lease, correct the clock, and wait for the
// node. They end with the machine.
//
// Reading order: main_linux.go, bind.go, tee_linux.go, disk_linux.go, files_linux.go, lease.go,
// network_linux.go, clock_linux.go, system_linux.go, node_linux.go, relay_linux.go, seat_linux.go,
// seatdisk_linux.go.
package guest

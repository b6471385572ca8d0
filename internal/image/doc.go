// Package image has no code. Its packages make and run the measured image: a virtual machine
// without a login, whose whole software is covered by the hardware's evidence.
//
// Begin with launch, which says what the host gives such a machine.
//
//	launch    the launch document, the node's values, and the layout of the data disk
//	guest     the machine's first process, which cmd/synod-init runs
//	seatfiles reads the files of a seat, for the init and for commands
//	pack      makes an image from a kernel and a node's binary
//	measure   computes what the hardware reports for an image
//	vm        data disks, and QEMU's command line
package image

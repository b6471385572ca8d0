// Package hostfile opens the files of a node. The host chooses their names, and what a name leads
// to. It must not make a node read or write its own memory (/proc/self/mem), reopen one of its
// descriptors (/proc/self/fd), or wait for a FIFO or a device.
//
// Invariant: a returned descriptor is of a regular file, outside procfs, sysfs and the kernel's other
// file systems, and was not opened through a link in the last part of its name. The checks that count
// are made on the descriptor, because the host can change a name at any time. os.Root is not
// enough for this: it follows links inside its directory, and opens FIFOs, devices and procfs.
// ReadConfiguration and ReadKernel check less, and are for the time before a node has keys.
//
// Only Linux has TEEs. Other systems check the kind of a file, and not its file system.
//
// The package starts no goroutine and is safe for concurrent use.
package hostfile

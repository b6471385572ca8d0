package tdx

import "os"

// guestPath exists if the kernel has its driver for TDX, also in containers.
const guestPath = "/sys/class/misc/tdx_guest"

// IsGuest reports whether the kernel knows that it runs on TDX.
func IsGuest() bool {
	_, err := os.Lstat(guestPath)
	return err == nil
}

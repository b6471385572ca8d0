//go:build !linux

package guest

import (
	"fmt"
	"os"
)

// Main exits with an error: the image runs Linux.
func Main() {
	fmt.Fprintln(os.Stderr, "synod-init runs only as the first process of the measured image: build it with GOOS=linux")
	os.Exit(2)
}

// Command lister takes the node's place in an image. It prints the files that it can see, and fails.
package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

func main() {
	var seen []string
	for _, root := range []string{"/data", "/data/ledger/../", "/run", "/proc/1/cwd/", "/proc/1/root/data"} {
		_ = filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() {
				seen = append(seen, path)
			}
			return nil
		})
	}
	fmt.Println("the node sees", seen)
	// The mounts of the node's directories must have the flags of the disk's.
	err := os.Symlink("/proc/version", "/data/ledger/link")
	if err == nil {
		_, err = os.ReadFile("/data/ledger/link")
	}
	fmt.Println("a link gives:", err)
	_ = os.Remove("/data/ledger/link")
	os.Exit(3)
}

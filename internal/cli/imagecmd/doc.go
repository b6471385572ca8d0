// Package imagecmd has synod image: it builds a measured image (build.go), computes what evidence
// must show of it (measure.go), and makes the disks of a machine (disk.go).
//
// The package starts no goroutine.
package imagecmd

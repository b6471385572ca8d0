// Package pack makes and reads the directory of a measured image. Begin with image.go. Build
// (build.go, parts.go) packs a node and the init as an initrd (initrd.go), that and the kernel as a unified
// kernel image (uki.go), and that as a boot disk (bootdisk.go). The same inputs give the same bytes.
// values.go computes what evidence must show of an image, and cloud.go converts disks for clouds.
//
// The package starts no goroutine.
package pack

// Package image tests the measured image in QEMU's software emulation. It has only tests, with the
// build tags e2e and image. Run them with make image-test, which builds the image first.
package image

// Package image tests the measured image in QEMU's software emulation. It has only tests.
// Run them with make image-test, which builds the image first.
package image

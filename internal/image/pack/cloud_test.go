package pack

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"synod/internal/lab/testkit"
)

func TestSparseTarHasTheDisk(t *testing.T) {
	disk := make([]byte, mebibyte)
	var extents []extent
	for i := range 30 { // more than the header and one further block can list
		part := disk[i*8*sector:][:sector]
		part[i] = 1
		extents = append(extents, extentOf(int64(i*8*sector), part))
	}
	var packed bytes.Buffer
	testkit.NoError(t, writeTar(&packed, mebibyte, extents))
	r := tar.NewReader(&packed)
	_, err := r.Next()
	testkit.NoError(t, err)
	if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, disk) {
		t.Errorf("got %d other bytes, %v", len(got), err)
	}
}

// RTMR1 covers the GPT, which is for one size of disk. Google's GB are GiB.
func TestGooglesTemplateHasTheMeasuredDiskSize(t *testing.T) {
	template, err := os.ReadFile("../../../deploy/google-tdx/main.tf")
	testkit.NoError(t, err)
	const inBlock = `(?:\$\{[^}]*\}|[^}])*` // the brace of an interpolation does not end the block
	want := fmt.Sprintf(`boot_disk \{%s\ssize += %d\s`, inBlock, googleBootSize/gibibyte)
	if !regexp.MustCompile(want).Match(template) {
		t.Errorf("the template does not match %s", want)
	}
}

func TestBootDisksFitTheClouds(t *testing.T) {
	c, dir := built(t), t.TempDir()
	written := func(format DiskFormat) []byte {
		name := filepath.Join(dir, string(format))
		testkit.NoError(t, c.WriteBootDisk(name, format))
		if c.WriteBootDisk(name, format) == nil {
			t.Errorf("%s was overwritten", name)
		}
		b, err := os.ReadFile(name)
		testkit.NoError(t, err)
		return b
	}
	if !bytes.Equal(written(Raw), c.files[BootDiskFile]) {
		t.Errorf("the raw disk is not %s", BootDiskFile)
	}
	if vhd := written(Azure); len(vhd) != azureSizeMin+sector || string(vhd[azureSizeMin:][:8]) != "conectix" || string(vhd[azureSizeMin-sector:][:8]) != "EFI PART" {
		t.Errorf("the VHD has %d bytes, want 20 MiB that end with a GPT, and a footer", len(vhd))
	}
	unpacked, err := gzip.NewReader(bytes.NewReader(written(Google)))
	testkit.NoError(t, err)
	r := tar.NewReader(unpacked)
	header, err := r.Next()
	testkit.NoError(t, err)
	start := make([]byte, 2*sector)
	_, err = io.ReadFull(r, start)
	testkit.NoError(t, err)
	if last := le.Uint64(start[sector+32:]); header.Name != "disk.raw" || header.Size != googleBootSize || last != googleBootSize/sector-1 {
		t.Errorf("%s has %d bytes and its second GPT in sector %d, want disk.raw with 10 GiB", header.Name, header.Size, last)
	}
}

//go:build e2e

package image

import (
	"maps"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"synod/e2e/harness"
	"synod/internal/image/measure"
	"synod/internal/image/pack"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

func loadImage(t *testing.T) *pack.Contents {
	t.Helper()
	image, err := pack.Load(builtImage)
	testkit.NoError(t, err)
	return image
}

// outputOf runs a program that must succeed.
func outputOf(t *testing.T, name string, args ...string) string {
	t.Helper()
	return strings.TrimSpace(harness.Runner{}.Run(t, name, args...))
}

func TestSNPMeasurementEqualsThatOfSevSnpMeasure(t *testing.T) {
	tier.Search(t, "make image-test")
	const venv = ".cache/image/venv"
	outputOf(t, "../../tools/python/setup", "e2e/image/requirements.txt", venv)
	image := loadImage(t)
	values, err := image.Measure(image.Document(), measure.CPUTypes(), []int{1, 2, 16})
	testkit.NoError(t, err)
	if len(values.SNP) < 9 {
		t.Fatalf("got %d measurements, want three counts of at least three types", len(values.SNP))
	}
	for _, s := range values.SNP {
		want := outputOf(t, "../../"+venv+"/bin/sev-snp-measure", "--mode", "snp", "--vcpu-type", s.CPUType, "--vcpus", strconv.Itoa(s.CPUs),
			"--ovmf", image.Path(pack.FirmwareFile), "--kernel", image.Path(pack.KernelFile), "--initrd", image.Path(pack.InitrdFile), "--append", image.CommandLine)
		if s.Measurement != want {
			t.Errorf("%d of %s: got %s, want %s", s.CPUs, s.CPUType, s.Measurement, want)
		}
	}
}

func TestImageIsBuiltAgainWithTheSameBytes(t *testing.T) {
	tier.Search(t, "make image-test")
	image, dir := loadImage(t), t.TempDir()
	defer syscall.Umask(syscall.Umask(0o077))
	node := filepath.Join(dir, "another-name")
	outputOf(t, "cp", harness.Bin("synod-node"), node)
	again, err := pack.Build(pack.Options{Parts: builtImage, Node: node, Out: filepath.Join(dir, "image")})
	testkit.NoError(t, err)
	if !maps.Equal(again.Files, image.Files) {
		t.Errorf("one build has\n%v\nand the other\n%v", image.Files, again.Files)
	}
}

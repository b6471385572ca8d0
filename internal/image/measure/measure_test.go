package measure

import (
	"bytes"
	"encoding/hex"
	"strings"
	"testing"

	"synod/internal/image/pack/packtest"
)

// The values are those that sev-snp-measure 0.0.13 prints for the same inputs.
func TestSNPEqualsSevSnpMeasure(t *testing.T) {
	for _, tt := range []struct {
		cpuType string
		cpus    int
		want    string
	}{
		{"EPYC-Milan", 1, "0f740ecf670fc6ec9123cd8ee1e54fc5899c787368bcb8eb73551713235f80b18400843e8bc122d1d11ad1f989898f76"},
		{"EPYC-Genoa", 2, "a09ada0dd169dd26d8fb362a0da0fa2ac4279210829bb2aedab3e51aa95b5057fc10ed83ef6e1c41d038dd2230b11dc9"},
		{"EPYC-Turin", 16, "b73d914ee41a1f8a955cf2f48fb5eb2c4a1e09eaf09835d3014f296175012bbb411d0c31a0f8759dd139926cdb861f9d"},
		{"EPYC-v4", 4, "690244f1d319b050b945035637d521690041fbf2ead577572868213e6373306a7f58550fd6b52d4effd05312bfd13c3e"},
	} {
		got, err := SNP(packtest.Firmware(), []byte("a kernel"), []byte("an initrd"), "quiet", tt.cpuType, tt.cpus)
		if err != nil || hex.EncodeToString(got[:]) != tt.want {
			t.Errorf("%d of %s: got %x, %v, want %s", tt.cpus, tt.cpuType, got, err, tt.want)
		}
	}
}

func TestSNPRefusesWhatItCannotMeasure(t *testing.T) {
	changed := func(offset int, value uint32) []byte {
		firmware := packtest.Firmware()
		le.PutUint32(firmware[offset:], value)
		return firmware
	}
	const last = 16 + 4*12 // the section for kernel hashes
	for want, firmware := range map[string][]byte{
		"not whole pages":           nil,
		"does not end with OVMF's":  make([]byte, pageSize),
		"damaged":                   changed(12, 1<<31),
		"no page for kernel hashes": changed(last+8, sectionMemory),
		"unknown type 0x63":         changed(last+8, 99),
		"outside its page":          changed(last, 0x900000),
		"invalid section":           changed(last+4, 1<<31),
	} {
		if _, err := SNP(firmware, nil, nil, "", "EPYC-Milan", 1); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	for _, cpus := range []int{0, CPUsMax + 1} {
		if _, err := SNP(packtest.Firmware(), nil, nil, "", "EPYC-Milan", cpus); err == nil {
			t.Errorf("%d CPUs were accepted", cpus)
		}
	}
}

func TestAuthenticodeLeavesOutOnlyChecksumAndSignatures(t *testing.T) {
	hashed := func(file []byte) []byte {
		e, err := ParseEFI(file)
		if err != nil {
			t.Fatal(err)
		}
		return e.authenticode()
	}
	const header = 0x80 + 24
	plain := packtest.EFI(".text", "code", ".data", "data")
	signed := append(bytes.Clone(plain), "signature"...)
	signed[header+checksumOffset] = 1
	signed[header+certificatesOffset+4] = byte(len("signature"))
	if !bytes.Equal(hashed(plain), hashed(signed)) || len(hashed(plain)) != len(plain)-12 {
		t.Error("a signature changes the hash, or other bytes are left out")
	}
	if !bytes.HasSuffix(hashed(append(plain, "more"...)), []byte("more")) {
		t.Error("bytes after the last section are left out")
	}
}

func TestUKIWithUnknownEventsIsRefused(t *testing.T) {
	for want, uki := range map[string][]byte{
		"only for systemd-stub 257":  packtest.EFI(".sdmagic", "#### LoaderInfo: systemd-stub 258 ####"),
		"with the section .ucode":    packtest.EFI(".sdmagic", stubVersion, ".ucode", "microcode"),
		"kernel: not an EFI program": packtest.EFI(".sdmagic", stubVersion),
	} {
		if _, err := ParseUKI(uki); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func FuzzFiles(f *testing.F) {
	f.Add(packtest.Firmware())
	f.Add(packtest.EFI(".sdmagic", stubVersion, ".linux", "kernel"))
	f.Fuzz(func(t *testing.T, file []byte) {
		_, _ = SNP(file, nil, nil, "", "EPYC-Milan", 1)
		_, _ = ParseUKI(file)
		if e, err := ParseEFI(file); err == nil && len(e.authenticode()) > len(file) {
			t.Error("more bytes are hashed than the file has")
		}
	})
}

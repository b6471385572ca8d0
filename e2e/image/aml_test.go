//go:build e2e

package image

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/internal/image/launch"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// The functions below encode AML as in chapter 20 of the ACPI specification.

// amlBlock returns an operator, the length of its body in two bytes, and the body.
func amlBlock(operator string, body ...string) string {
	content := strings.Join(body, "")
	n := len(content) + 2
	return operator + string([]byte{0x40 | byte(n&0xf), byte(n >> 4 & 0xff)}) + content
}

// amlField declares the first 32 bits of a region as a field.
func amlField(region, field string) string {
	return amlBlock("\x5b\x81", region, "\x03", field, "\x20")
}

// amlMemory declares four bytes of physical memory as the region REGN.
func amlMemory(address uint32) string {
	return "\x5b\x80REGN\x00\x0c" + string(binary.LittleEndian.AppendUint32(nil, address)) + "\x0a\x04"
}

// amlSay writes a character to the port of QEMU's debug console.
func amlSay(c byte) string { return "\x70\x0a" + string([]byte{c}) + "PORT" }

// Emulation has no private pages, so this shows the rule for RAM, and not that for the
// memory which a confidential machine's firmware reserves.
func TestHostsACPICodeCannotReachRAM(t *testing.T) {
	tier.Search(t, "make image-test")
	const (
		read  = "\x70DATA\x60"     // Local0 = DATA
		write = "\x70\x0a\x2aDATA" // DATA = 42
	)
	cases := []struct{ region, access, refusal string }{
		{amlMemory(0xfed00000), read, ""}, // the registers of a device, the HPET
		{amlMemory(0x4000000), read, "read RAM at 0x4000000"},
		{amlMemory(0x4000000), write, "write RAM at 0x4000000"},
		{amlMemory(0xffffe), read, "read RAM at 0xffffe"}, // only the last two bytes are RAM
		{"\x5b\x88REGN\x0dDSDT\x00\x0d\x00\x0d\x00", write, "use a table as a region"},
	}
	// Each case is a device, whose _INI the kernel runs at boot. It says a small letter before
	// the access, and the capital one after it.
	table := "\x5b\x80DBGC\x01\x0a\xe9\x01" + amlBlock("\x5b\x81", "DBGC\x01PORT\x08")
	var want []byte
	letter := byte('a')
	for i, c := range cases {
		capital := letter - 'a' + 'A'
		table += amlBlock("\x5b\x82", fmt.Sprintf("\\._SB_AML%d", i), c.region, amlField("REGN", "DATA"),
			amlBlock("\x14", "_INI\x00", amlSay(letter), c.access, amlSay(capital)))
		want = append(want, letter)
		if c.refusal == "" {
			want = append(want, capital)
		}
		letter++
	}
	dir := t.TempDir()
	ssdt, said := filepath.Join(dir, "ssdt"), filepath.Join(dir, "said")
	testkit.NoError(t, os.WriteFile(ssdt, []byte(table), 0o600))

	boot := slices.Concat(directBoot(launch.CommandLine),
		[]string{"-acpitable", "sig=SSDT,data=" + strings.ReplaceAll(ssdt, ",", ",,"), "-debugcon", "file:" + said})
	g := bootGuest(t, boot, dataDisk(t, startFiles(t)))
	g.output(t, "service_cert.pem")
	g.pressPowerButton(t)
	if s := g.end(t); s.Exit == nil || *s.Exit != 0 {
		t.Errorf("the machine ended with %+v, want exit code 0", s)
	}

	got, err := os.ReadFile(said) //nolint:gosec // the test's own file
	testkit.NoError(t, err)
	if string(got) != string(want) {
		t.Errorf("the table's code said %q, want %q", got, want)
	}
	for _, c := range cases {
		if line := "ACPI: refused to " + c.refusal; c.refusal != "" && !strings.Contains(g.console(t), line) {
			t.Errorf("the console lacks %q", line)
		}
	}
}

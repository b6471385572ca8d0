//go:build e2e

package image

import (
	"bytes"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/image/launch"
	"synod/internal/image/pack"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// TestOnlyTheMeasuredBootIsAccepted boots one image in several ways, and has one policy for all.
func TestOnlyTheMeasuredBootIsAccepted(t *testing.T) {
	tier.Search(t, "make image-test")
	a := newAzure(t)
	disk, policy := a.image.Path(pack.BootDiskFile), a.policy(t, azureDocument, a.firmware.Measurement)

	t.Run("unchanged", func(t *testing.T) {
		g, _ := a.boot(t, disk, azureDocument)
		wantReason(t, a.verify(t, g, policy, command.ExitOK), "consistent: the hardware proves code that the policy allows")
		other := a.policy(t, azureDocument, [48]byte{0xf2})
		wantReason(t, a.verify(t, g, other, command.ExitUnverified), fmt.Sprintf(`other firmware: {"value": "%x"}`, a.firmware.Measurement))
	})

	t.Run("one changed byte", func(t *testing.T) {
		// The kernel ignores the time in gzip's header, so the node runs as before.
		const timeOffset = 4
		content := contentOf(t, disk)
		initrd := bytes.Index(content, contentOf(t, a.image.Path(pack.InitrdFile))[:64])
		if initrd < 0 {
			t.Fatal("the boot disk lacks the initrd")
		}
		content[initrd+timeOffset] ^= 1
		changed := filepath.Join(t.TempDir(), pack.BootDiskFile)
		testkit.NoError(t, os.WriteFile(changed, content, 0o600))
		g, _ := a.boot(t, changed, azureDocument)
		out := a.verify(t, g, policy, command.ExitUnverified)
		pcrs := loggedPCRs(t, g)
		wantReason(t, out, fmt.Sprintf(`another image: {"pcr4": %q, "pcr9": %q, "pcr11": %q}`, pcrs[4], pcrs[9], pcrs[11]))
		for _, pcr := range []int{4, 9, 11} {
			if bytes.Contains(contentOf(t, policy), []byte(pcrs[pcr])) {
				t.Errorf("PCR %d does not cover the byte", pcr)
			}
		}
	})

	t.Run("another launch document", func(t *testing.T) {
		document := strings.Replace(azureDocument, "Info", "Debug", 1)
		g, _ := a.boot(t, disk, document)
		wantReason(t, a.verify(t, g, policy, command.ExitUnverified), fmt.Sprintf("another launch document: its SHA-256 is %x", sha256.Sum256([]byte(document))))
	})

	const extra = "CCF_PLATFORM_OVERRIDE=Virtual"
	t.Run("command line from SMBIOS", func(t *testing.T) {
		g, tpm := a.boot(t, disk, azureDocument, "-smbios", "type=11,value=io.systemd.stub.kernel-cmdline-extra="+extra)
		wantReason(t, fatalLine(t, g), fmt.Sprintf("the kernel's command line is not the image's: it is %q", launch.CommandLine+" "+extra))
		wantMeasuredLine(t, tpm, extra)
	})

	// The init cannot tell this line from the image's. So the node starts, and its evidence fails.
	t.Run("the image's command line from the UEFI shell", func(t *testing.T) {
		dir := t.TempDir()
		testkit.NoError(t, os.WriteFile(filepath.Join(dir, pack.UKIFile), contentOf(t, a.image.Path(pack.UKIFile)), 0o600))
		testkit.NoError(t, os.WriteFile(filepath.Join(dir, "startup.nsh"), []byte(`fs0:\`+pack.UKIFile+" "+launch.CommandLine+"\r\n"), 0o600))
		g, tpm := a.boot(t, "fat:"+dir, azureDocument) // QEMU makes a disk of the directory
		line := fatalLine(t, g)
		wantReason(t, line, "input from outside its image: PCR 12 is "+loggedPCRs(t, g)[12]+", so it got a command line")
		wantMeasuredLine(t, tpm, launch.CommandLine)
	})
}

// wantReason checks that a text has one verdict, and none of the others.
func wantReason(t *testing.T, text, want string) {
	t.Helper()
	if !strings.Contains(text, want) {
		t.Errorf("got %s\nwant %s", text, want)
	}
	for _, other := range []string{
		"verified: the hardware", "consistent: the hardware",
		"other firmware", "another image", "another launch document", "command line is not the image's", "input from outside",
	} {
		if strings.Contains(text, other) && !strings.Contains(want, other) {
			t.Errorf("got %s\nwant no %q", text, other)
		}
	}
}

// fatalLine waits until the machine has powered off, and returns why.
func fatalLine(t *testing.T, g *guest) string {
	t.Helper()
	testkit.NoError(t, g.wait())
	_, rest, _ := strings.Cut(g.console(t), "[fatal]")
	line, _, _ := strings.Cut(rest, "\n")
	t.Log(line)
	return line
}

// wantMeasuredLine checks that the only event in PCR 12 is a line, as UTF-16 with a final zero.
func wantMeasuredLine(t *testing.T, tpm softwareTPM, line string) {
	t.Helper()
	var wide []byte
	for _, ascii := range []byte(line + "\x00") {
		wide = append(wide, ascii, 0)
	}
	event := sha512.Sum384(wide)
	want := fmt.Sprintf("%x", sha512.Sum384(append(make([]byte, len(event)), event[:]...)))
	if got := tpm.rtmr(t, 12); got != want {
		t.Errorf("PCR 12 of SHA-384 is %s, want %s for %q", got, want, line)
	}
}

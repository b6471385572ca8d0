//go:build e2e

package image

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"io"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/image/launch"
	"synod/internal/image/pack"
	"synod/internal/image/vm"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
)

// builtImage is where make image leaves the image.
const builtImage = "../../.cache/image/synod"

// bootWait limits the life of a machine. Emulation is slow on a busy computer.
const bootWait = 10 * time.Minute

// documentWithoutTime is a launch document for machines that reach no time servers.
func documentWithoutTime() []byte {
	return testkit.Must(os.ReadFile(testkit.Repo("internal/image/launch/testdata/release-0.3.0/launch.json")))
}

// virtualDocument is that document for machines without a TEE.
func virtualDocument() []byte {
	return bytes.Replace(documentWithoutTime(), []byte(`"require_hardware": true`), []byte(`"require_hardware": false`), 1)
}

// startValues returns the values of a service's first node. more is further keys, each after a comma.
func startValues(more string) []byte {
	return []byte(`{"command": {"type": "Start", "start": {"constitution_files": ["constitution.js"],
		"members": [{"certificate_file": "member.pem", "encryption_public_key_file": "member_enc.pem"}]}},
		"node_certificate": {"subject_alt_names": ["iPAddress:127.0.0.1"]}` + more + `}`)
}

// startFiles returns a directory with all that a service's first node needs on its disk.
func startFiles(t *testing.T) string {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	testkit.NoError(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
	template.Subject.CommonName = "member"
	cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	testkit.NoError(t, err)
	encryption, err := rsa.GenerateKey(rand.Reader, 2048)
	testkit.NoError(t, err)
	public, err := x509.MarshalPKIXPublicKey(encryption.Public())
	testkit.NoError(t, err)
	var constitution []byte
	for _, name := range []string{"actions.js", "validate.js", "resolve.js", "apply.js"} {
		text := harness.ReadText(t, testkit.Repo("constitutions", "default", name))
		constitution = append(constitution, text...)
	}
	dir := t.TempDir()
	for name, content := range map[string][]byte{
		launch.DocumentFile: virtualDocument(), launch.ValuesFile: startValues(""), "constitution.js": constitution,
		"member.pem":     pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}),
		"member_enc.pem": pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public}),
	} {
		testkit.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	return dir
}

// dataDisk packs a directory as a disk, and then changes the disk with commands of debugfs.
func dataDisk(t *testing.T, dir string, edits ...string) string {
	t.Helper()
	disk := filepath.Join(t.TempDir(), "data.raw")
	testkit.NoError(t, vm.MakeDisk(t.Context(), disk, dir, 64<<20))
	if len(edits) > 0 {
		debugfs(t, disk, edits...)
	}
	return disk
}

func debugfs(t *testing.T, disk string, commands ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "/sbin/debugfs", "-w", "-f", "-", disk) //nolint:gosec // the test's own file
	cmd.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("debugfs: %v: %s", err, out)
	}
	return string(out)
}

// directBoot returns QEMU's arguments for the image's loose files.
func directBoot(commandLine string) []string {
	return []string{"-kernel", filepath.Join(builtImage, pack.KernelFile), "-initrd", filepath.Join(builtImage, pack.InitrdFile), "-append", commandLine}
}

// drive returns QEMU's arguments for a disk.
func drive(disk, options string) []string {
	return []string{"-drive", options + ",format=raw,file=" + strings.ReplaceAll(disk, ",", ",,")}
}

// guest is a running machine with 256 MB. It can reach nothing.
type guest struct {
	address string // on the host, of the guest's port 8000
	log     string // file
	status  *json.Decoder
	monitor io.Writer
	wait    func() error
}

// bootGuest starts a machine. boot has QEMU's arguments that say what it boots. They can replace
// the network with another -netdev, whose id is net.
func bootGuest(t *testing.T, boot []string, disks ...string) *guest {
	t.Helper()
	g := &guest{address: ports.Address(t), log: filepath.Join(t.TempDir(), "console")}
	testkit.NoError(t, os.WriteFile(g.log, nil, 0o600)) // console may read it before QEMU has started
	args := append([]string{
		"-nodefaults", "-no-reboot", "-display", "none", "-machine", "q35", "-accel", "tcg", "-cpu", "max", "-m", "256", "-qmp", "stdio",
		"-serial", "file:" + g.log, "-serial", "file:/dev/fd/3",
		"-device", "virtio-net-pci,netdev=net,romfile=",
	}, boot...)
	if !slices.Contains(boot, "-netdev") {
		args = append(args, "-netdev", "user,id=net,restrict=on,hostfwd=tcp:"+g.address+"-:8000")
	}
	for _, disk := range disks {
		args = append(args, drive(disk, "if=virtio")...)
	}
	ctx, cancel := context.WithTimeout(t.Context(), bootWait)
	cmd := exec.CommandContext(ctx, "qemu-system-x86_64", args...) //nolint:gosec // the test's own arguments
	r, w, err := os.Pipe()
	testkit.NoError(t, err)
	cmd.ExtraFiles, cmd.Stderr, g.status, g.wait = []*os.File{w}, os.Stderr, json.NewDecoder(r), cmd.Wait
	g.monitor, err = cmd.StdinPipe()
	testkit.NoError(t, err)
	testkit.NoError(t, cmd.Start())
	testkit.NoError(t, w.Close())
	t.Cleanup(func() {
		cancel()
		_, _ = cmd.Wait(), r.Close()
		t.Logf("QEMU took %v of CPU time", cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime())
		if t.Failed() {
			t.Log(g.console(t))
		}
	})
	return g
}

func (g *guest) console(t *testing.T) string {
	t.Helper()
	return harness.ReadText(t, g.log)
}

// output waits for one of the node's output files.
func (g *guest) output(t *testing.T, name string) []byte {
	t.Helper()
	for {
		var s launch.Status
		if err := g.status.Decode(&s); err != nil || s.File == "" {
			t.Fatalf("the machine ended without %s: %+v, %v", name, s, err)
		}
		if s.File == name {
			return s.Content
		}
	}
}

func (g *guest) pressPowerButton(t *testing.T) {
	t.Helper()
	_, err := io.WriteString(g.monitor, `{"execute": "qmp_capabilities"} {"execute": "system_powerdown"}`+"\n")
	testkit.NoError(t, err)
}

// end waits until the machine has powered off, and returns its last status.
func (g *guest) end(t *testing.T) launch.Status {
	t.Helper()
	for {
		var s launch.Status
		testkit.NoError(t, g.status.Decode(&s))
		if bytes.Contains(s.Content, []byte("PRIVATE KEY")) {
			t.Errorf("the status port shows a key in %s", s.File)
		}
		if s.File != "" {
			continue
		}
		testkit.NoError(t, g.wait())
		for _, never := range []string{"PRIVATE KEY", "goroutine ", "Kernel panic", "RIP: "} {
			if strings.Contains(g.console(t), never) {
				t.Errorf("the console shows %q", never)
			}
		}
		return s
	}
}

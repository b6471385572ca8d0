//go:build e2e

package image

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/image/launch"
	"synod/internal/image/pack"
	"synod/internal/image/vm"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

func TestImageIsUnder40MB(t *testing.T) {
	tier.Search(t, "make image-test")
	for _, packing := range [][]string{{pack.KernelFile, pack.InitrdFile, pack.FirmwareFile}, {pack.UKIFile}} {
		var size int64
		for _, name := range packing {
			info, err := os.Stat(filepath.Join(builtImage, name))
			testkit.NoError(t, err)
			size += info.Size()
		}
		if t.Logf("%v: %d bytes", packing, size); size >= 40e6 {
			t.Errorf("%v have %d bytes", packing, size)
		}
	}
}

func TestNodeRunsIn256MBAndKeepsItsLedger(t *testing.T) {
	tier.Search(t, "make image-test")
	const dhcp = "address 10.0.2.15/24 dhcp=true"
	for name, c := range map[string]struct{ devices, values, line string }{
		"virtio": {"-device virtio-blk-pci,drive=data", "", dhcp},
		"SCSI":   {"-device virtio-scsi-pci -device scsi-hd,drive=data", "", dhcp},
		"NVMe and a static address": {
			"-smp 2 -device nvme,serial=1,drive=data",
			`, "ip": {"address": "10.0.2.15/32", "gateway": "10.0.2.2", "dns": ["10.0.2.3"], "mtu": 1460}`, "address 10.0.2.15/32 dhcp=false",
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := startFiles(t)
			testkit.NoError(t, os.WriteFile(filepath.Join(dir, launch.ValuesFile), startValues(c.values), 0o600))
			disk := dataDisk(t, dir, "mkdir ledger", "set_inode_field ledger mode 040000", "set_inode_field ledger uid 7")
			const size = 9 << 30 // above 8 GiB, ext4 needs a second block of group descriptors
			testkit.NoError(t, os.Truncate(disk, size))
			g := bootGuest(t, slices.Concat(directBoot(launch.CommandLine), drive(disk, "if=none,id=data"), strings.Fields(c.devices)))
			awaitCommit(t, g, g.output(t, launch.ServiceCertificateFile))
			g.pressPowerButton(t)
			if s := g.end(t); s.Exit == nil || *s.Exit != 0 {
				t.Fatalf("the machine ended with %+v", s)
			}
			for _, want := range []string{c.line, "this machine is virtual", "node stopped"} {
				if !strings.Contains(g.console(t), want) {
					t.Errorf("the console lacks %q", want)
				}
			}
			if strings.Contains(g.console(t), "may take 240000 ms") != strings.Contains(c.devices, "nvme") {
				t.Error("the timeout must be extended for an NVMe disk, and for no other")
			}
			super := debugfs(t, disk, "stats -h")
			if strings.Contains(super, "needs_recovery") || !regexp.MustCompile(fmt.Sprintf(`Block count: +%d\n`, size/4096)).MatchString(super) {
				t.Errorf("the file system is not unmounted, or does not fill the disk:\n%s", super)
			}
			if out, err := exec.CommandContext(t.Context(), "/sbin/e2fsck", "-fn", disk).CombinedOutput(); err != nil { //nolint:gosec // the test's own file
				t.Errorf("e2fsck: %v: %s", err, out)
			}
			to := t.TempDir()
			testkit.NoError(t, vm.ExtractDisk(t.Context(), disk, to, launch.LedgerDir))
			if files, _ := filepath.Glob(filepath.Join(to, launch.LedgerDir, "ledger_1*")); len(files) == 0 {
				t.Error("the disk has no ledger")
			}
		})
	}
}

// awaitCommit waits until the node, with the service's certificate, says that it has committed.
func awaitCommit(t *testing.T, g *guest, service []byte) {
	t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(service)
	client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, DisableKeepAlives: true,
	}}
	committed := regexp.MustCompile(`"transaction_id": ?"[1-9]\d*\.[1-9]`)
	for end, tick := time.Now().Add(bootWait/2), time.Tick(200*time.Millisecond); ; <-tick {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+g.address+"/node/commit", nil)
		testkit.NoError(t, err)
		var body []byte
		response, err := client.Do(request)
		if err == nil {
			body, err = io.ReadAll(response.Body)
			_ = response.Body.Close()
		}
		if committed.Match(body) {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("the node has committed nothing: %s, %v", body, err)
		}
	}
}

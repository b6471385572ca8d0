//go:build e2e

package image

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/user"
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
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/nodewire"
)

// TestClockFollowsOnlyCertifiedServers boots two machines whose clocks are ten years ahead. Both ask the same
// chrony, but the launch document of the second has the root of another authority.
func TestClockFollowsOnlyCertifiedServers(t *testing.T) {
	tier.Search(t, "make image-test")
	const wrongBy = 10 * 365 * 24 * time.Hour
	own, other := newTimeCertificate(t), newTimeCertificate(t)
	server := startChrony(t, own)
	boot := func(authority string) *guest {
		var document map[string]any
		testkit.NoError(t, json.Unmarshal(virtualDocument(), &document))
		delete(document["node"].(map[string]any), "attestation") // this machine has a network, and must not ask AMD
		document["time"] = launch.Time{Servers: []string{server}, Roots: harness.ReadText(t, filepath.Join(authority, "cert.pem"))}
		dir := startFiles(t)
		testkit.NoError(t, os.WriteFile(filepath.Join(dir, launch.DocumentFile), testkit.Must(json.Marshal(document)), 0o600))
		address := ports.Address(t)
		g := bootGuest(t, slices.Concat(directBoot(launch.CommandLine), []string{
			"-rtc", "base=" + time.Now().UTC().Add(wrongBy).Format("2006-01-02T15:04:05"),
			"-netdev", "user,id=net,ipv6=off,hostfwd=tcp:" + address + "-:8000",
		}), dataDisk(t, dir))
		g.address = address
		return g
	}
	right, deceived := boot(own), boot(other)

	got, ahead := readClock(t, right)
	if got.Synchronized == nil || !*got.Synchronized || got.OffsetSeconds == nil || ahead.Abs() > time.Minute {
		t.Errorf("got %+v, which is %v ahead, want the right time", got, ahead)
	}
	if !strings.Contains(right.console(t), "the clock follows the time servers was_ahead=87") { // thousand hours
		t.Error("the console lacks the step")
	}

	got, ahead = readClock(t, deceived)
	if got.Synchronized == nil || *got.Synchronized || got.OffsetSeconds != nil || (ahead-wrongBy).Abs() > bootWait {
		t.Errorf("got %+v, which is %v ahead, want the host's time, and no claim", got, ahead)
	}
	for _, want := range []string{"no authenticated time", "unknown authority"} {
		if !strings.Contains(deceived.console(t), want) {
			t.Errorf("the console lacks %q", want)
		}
	}
}

func TestClockServersAreInTheImagesDocument(t *testing.T) {
	tier.Search(t, "make image-test")
	got := harness.ReadText(t, filepath.Join(builtImage, pack.LaunchFile))
	if got != string(launch.Default()) {
		t.Errorf("got %s, want the default with time servers", got)
	}
}

// readClock returns what a node says about its clock, and how far that is ahead of the test's.
func readClock(t *testing.T, g *guest) (clock nodewire.Clock, ahead time.Duration) {
	t.Helper()
	roots := x509.NewCertPool()
	block, _ := pem.Decode(g.output(t, launch.ServiceCertificateFile))
	service := testkit.Must(x509.ParseCertificate(block.Bytes))
	roots.AddCert(service)
	config := &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12, Time: func() time.Time { return service.NotBefore.Add(time.Hour) }}
	client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
	var metrics nodewire.Metrics
	testkit.Retry(t, bootWait/2, func() error {
		response, err := client.Do(testkit.Must(http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+g.address+"/node/metrics", nil)))
		if err != nil {
			return err
		}
		defer func() { _ = response.Body.Close() }()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("status %d", response.StatusCode)
		}
		return json.NewDecoder(response.Body).Decode(&metrics)
	})
	return metrics.Synod.Clock, time.Until(time.Unix(metrics.Synod.Clock.TimeSeconds, 0))
}

// newTimeCertificate returns a directory with cert.pem and key.pem, for the host as guests see it.
func newTimeCertificate(t *testing.T) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
		"-subj", "/CN=time", "-addext", "subjectAltName=IP:"+vm.HostAddress, "-keyout", "key.pem", "-out", "cert.pem")
	cmd.Dir = t.TempDir()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("openssl: %v: %s", err, out)
	}
	return cmd.Dir
}

// startChrony serves this computer's time with NTS, and returns the address for guests. With -x, chrony leaves the clock alone.
func startChrony(t *testing.T, dir string) string {
	t.Helper()
	keys, queries := ports.Port(t), ports.Port(t)
	cmd := exec.CommandContext(t.Context(), testkit.Repo(".cache", "chrony", "usr", "sbin", "chronyd"), //nolint:gosec // the test's own arguments
		"-d", "-x", "-4", "-U", "-u", testkit.Must(user.Current()).Username,
		"local stratum 1", "allow 127.0.0.1", "bindaddress 127.0.0.1", "cmdport 0", "bindcmdaddress /", "pidfile chronyd.pid",
		fmt.Sprint("port ", queries), fmt.Sprint("ntsport ", keys), "ntsprocesses 0", "ntsservercert cert.pem", "ntsserverkey key.pem")
	cmd.Dir, cmd.Stderr = dir, t.Output()
	err := cmd.Start()
	if err != nil {
		t.Fatalf("this test needs chrony: run tools/needs image: %v", err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	testkit.Retry(t, time.Minute, func() error {
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", fmt.Sprintf("127.0.0.1:%d", keys))
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return fmt.Sprintf("%s:%d", vm.HostAddress, keys)
}

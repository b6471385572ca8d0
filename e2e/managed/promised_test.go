//go:build e2e

package managed

import (
	"context"
	"encoding/json"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/e2e/harness"
	"synod/internal/base/oldest"
	"synod/internal/crypto/identity"
	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/process"
	"synod/serve"
)

// recordedURL is the address of the network bank in all recorded directories. So their tests cannot run in parallel.
const recordedURL = "https://127.0.0.1:21021"

// recorded is the directory with the files of a release. It has no binaries.
type recorded string

func recordedBy(version string) recorded { return recorded("testdata/release-" + version) }

func (r recorded) path(names ...string) string {
	return filepath.Join(append([]string{string(r)}, names...)...)
}

func (r recorded) read(t *testing.T, name string) string {
	t.Helper()
	return strings.TrimSpace(harness.ReadText(t, r.path(name)))
}

// copyData returns a new data directory with some parts of the recorded one.
func (r recorded) copyData(t *testing.T, parts ...string) string {
	t.Helper()
	dir := t.TempDir()
	testkit.NoError(t, os.Chmod(dir, 0o700)) //nolint:gosec // a directory
	for _, part := range parts {
		testkit.NoError(t, os.CopyFS(filepath.Join(dir, part), os.DirFS(r.path("data", part))))
	}
	for name := range filesBelow(t, dir) { // git keeps no modes
		testkit.NoError(t, os.Chmod(filepath.Join(dir, name), 0o600))
	}
	return dir
}

// filesBelow are the contents of a directory's files.
func filesBelow(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(filepath.Join(dir, name))
		all[name] = string(text)
		return err
	})
	if err != nil || len(all) == 0 {
		t.Fatal(len(all), err)
	}
	return all
}

// presentServer is the command synod server, on a data directory with the network bank.
type presentServer struct {
	t      *testing.T
	runner harness.Runner
}

func startPresentServer(t *testing.T, data string) presentServer {
	t.Helper()
	nodes := testkit.Must(process.New(process.Options{Dir: filepath.Join(data, "networks")}))
	t.Cleanup(func() { testkit.NoError(t, nodes.StopAll(context.Background())) })
	dir := t.TempDir()
	runner := harness.Runner{Dir: dir, Env: append(os.Environ(), "SYNOD_SERVER_DATA="+data, "XDG_STATE_HOME="+dir), Timeout: 2 * time.Minute}
	runner.StartServer(t, harness.Bin("synod"), "--no-portal")
	return presentServer{t, runner}
}

func (s presentServer) synod(args ...string) string {
	s.t.Helper()
	return s.runner.Run(s.t, harness.Bin("synod"), args...)
}

// dial connects to the network with the certificate that the server hands out.
func (s presentServer) dial(certificateFile, keyFile string) (*client.Client, error) {
	var network struct{ Properties struct{ AppURI string } }
	testkit.NoError(s.t, json.Unmarshal([]byte(s.synod("network", "show", "bank", "-o", "json")), &network))
	identities := s.identities()
	return client.Dial(network.Properties.AppURI, client.WithServiceCertificate([]byte(identities[len(identities)-1])),
		client.WithClientCertificateFiles(certificateFile, keyFile), client.WithRetries(0))
}

// identities returns the network's certificates, oldest first.
func (s presentServer) identities() []string {
	const end = "-----END CERTIFICATE-----"
	file := filepath.Join(s.t.TempDir(), "identities.pem")
	s.synod("identity", "history", "bank", "--out", file)
	all := strings.SplitAfter(harness.ReadText(s.t, file), end)
	return all[:len(all)-1]
}

// requireBank waits until present nodes serve the recorded account, and then checks the service against the files
// from which it has come back.
func (s presentServer) requireBank(r recorded, ledger string, balance int) *client.Client {
	t := s.t
	t.Helper()
	var cl *client.Client
	hasBalance := func(want int) error {
		var account struct{ Balance int }
		_, err := cl.Get(t.Context(), "/app/account/alice", &account)
		if err == nil && account.Balance != want {
			t.Fatalf("got the balance %d, want %d", account.Balance, want)
		}
		return err
	}
	testkit.Retry(t, time.Minute, func() (err error) {
		cl, err = s.dial(r.path("member0_cert.pem"), r.path("member0_privk.pem"))
		if err != nil {
			return err
		}
		t.Cleanup(cl.Close)
		return hasBalance(balance)
	})
	version := testkit.Must(cl.Get(t.Context(), "/node/version", nil)).Body
	if !strings.Contains(string(version), serve.Version) {
		t.Errorf("got %s, want a node of %s", version, serve.Version)
	}
	identities := s.identities()
	if len(identities) < 2 || !strings.Contains(identities[len(identities)-2], r.read(t, "service_cert.pem")) {
		t.Errorf("got %s, want the recorded certificate, and then a new one", identities)
	}
	harness.RequireReceipts(t, cl, ledger)
	s.synod("network", "wait", "bank", "--healthy")
	_, err := cl.Do(t.Context(), client.Request{Method: http.MethodPost, Path: "/app/deposit/alice", Body: []byte(`{"value": 1}`)})
	testkit.NoError(t, err)
	testkit.NoError(t, hasBalance(balance+1))
	return cl
}

// hidesOperator reports whether applications never see the operator member of a network that a release has founded.
func hidesOperator(version string) bool { return slices.Contains(promises.Since("0.4.0"), version) }

func (s presentServer) requireHiddenOperator(r recorded) {
	s.t.Helper()
	operator := testkit.Must(s.dial(r.path("data", "operator", "cert.pem"), r.path("data", "operator", "key.pem")))
	defer operator.Close()
	_, err := operator.Get(s.t.Context(), "/app/account/alice", nil)
	if !synod.HasStatus(err, http.StatusUnauthorized) {
		s.t.Errorf("the operator calls the application: got %v, want 401", err)
	}
}

// standInForBinary is for a release whose nodes a server still starts. Its binary is too large to record, so the
// present one takes its place. make upgrade runs the real one.
func standInForBinary(t *testing.T, data string) {
	t.Helper()
	binary := testkit.Must(os.ReadFile(harness.Bin("synod-node")))
	for _, dir := range testkit.Must(filepath.Glob(filepath.Join(data, "releases", "*"))) {
		testkit.NoError(t, os.WriteFile(filepath.Join(dir, "synod-node"), binary, 0o700)) //nolint:gosec // a binary
	}
}

// TestPromisedServer starts the present server on the data directory that each release has left when its machine
// was switched off. The network comes back by itself, at its address.
func TestPromisedServer(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Releases {
		t.Run(version, func(t *testing.T) {
			r := recordedBy(version)
			ledgers := testkit.Must(filepath.Glob(r.path("data", "networks", "bank", "nodes", "*", "ledger")))
			data := r.copyData(t, ".")
			if slices.Contains(promises.Since(oldest.Release), version) {
				standInForBinary(t, data)
			}
			s := startPresentServer(t, data)
			cl := s.requireBank(r, ledgers[0], 12)
			if cl.URL() != recordedURL {
				t.Errorf("got the address %s, want %s", cl.URL(), recordedURL)
			}
			if hidesOperator(version) {
				s.requireHiddenOperator(r)
			}
		})
	}
}

// TestPromisedBackup restores the backup of each release on a new server. That has only the backups, and the key of
// the operator, who holds the only recovery share.
func TestPromisedBackup(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Releases {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			r := recordedBy(version)
			data, backup := r.copyData(t, "backups", "operator"), r.read(t, "backup.txt")
			s := startPresentServer(t, data)
			s.synod("backup", "restore", "bank", backup, "--from", "store:default", "--node-count", "1")
			// Since 0.3.0, backups share their ledger files.
			ledgers := testkit.Must(filepath.Glob(r.path("data", "backups", "_shared", "*", "ledger")))
			ledgers = append(ledgers, r.path("data", "backups", backup))
			s.requireBank(r, ledgers[0], 7)
			if hidesOperator(version) {
				s.requireHiddenOperator(r)
			}
			if !maps.Equal(filesBelow(t, r.path("data", "backups")), filesBelow(t, filepath.Join(data, "backups"))) {
				t.Error("the backup was changed")
			}
		})
	}
}

// TestPromisedRulesOfOldNetworks checks what present nodes do not change: the rules that a network has stored.
func TestPromisedRulesOfOldNetworks(t *testing.T) {
	promises.Stored(t)
	for _, version := range slices.DeleteFunc(slices.Clone(promises.Releases), hidesOperator) {
		t.Run(version, func(t *testing.T) {
			r := recordedBy(version)
			w := newWorldOn(t, r.copyData(t, "."))
			m := member{Participant: &identity.Participant{CertPEM: r.read(t, "member0_cert.pem") + "\n", KeyPEM: r.read(t, "member0_privk.pem") + "\n"}}
			var bank model.Network
			testkit.Retry(t, time.Minute, func() error {
				bank = testkit.Must(w.store.NetworkNamed(t.Context(), "bank"))
				_, err := w.userAt(bank, m).do("GET", "/app/account/alice", "")
				return err
			})
			w.hideOperator(bank, m)

			w.succeed(w.restore("restored", r.read(t, "backup.txt"), desired(1, m)), time.Minute)
			w.awaitNotice(id("restored"), model.ConditionOperatorInApplications, "synod member hide-operator") // as in the backup
			w.awaitNotice(id("restored"), model.ConditionSuccessionMissing, "")                                // nobody should sign for a copy
			w.staysWithinAYear("restored")
		})
	}
}

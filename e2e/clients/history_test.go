//go:build e2e && unix

package clients

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/e2e/harness"
	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/lab/bench"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/receipt"
)

// TestHistory loses one service, and brings it back in honest and in dishonest ways. Each time, the
// monitor and the clients begin with what they knew of the lost service.
func TestHistory(t *testing.T) {
	l := loseService(t)
	t.Run("resume from an old disk", l.resumeFromOldDisk)
	t.Run("recovery from a cut ledger", l.recoverFromCutLedger)
	t.Run("two forks of one disk", l.forkOneDisk)
	t.Run("whole recovery", l.recoverWhole)
	t.Run("lagging follower and new primary", func(t *testing.T) { failOver(t, l.drivers) })
}

// lostService is what is left of a service.
type lostService struct {
	drivers          []*driver
	member           string
	cert, policy     string // files; the policy names only code
	trustFile        string
	oldDisk, newDisk string
	oldRoot, known   synod.TxID // the ends of the two disks
	memory           string     // the directory of witnesses who know the end of newDisk
	written          reply      // a write that only newDisk has
	writtenJSON      []byte     // its receipt
}

func loseService(t *testing.T) *lostService {
	l := &lostService{}
	for _, language := range languages {
		l.drivers = append(l.drivers, startDriver(t, language))
	}
	s := startService(t, counterApp(t, nil), 1)
	l.member, l.cert, l.policy = s.Members[0], s.ServiceCert, filepath.Join(t.TempDir(), "policy.json")
	s.Synod(t, "proposal", "create", "--action", "set_sealed_resume", "--arg", "allowed=true", "--as", l.member, "--vote")
	s.Synod(t, "attest", "policy", s.URL, "--out", l.policy)
	var policy object
	testkit.NoError(t, json.Unmarshal(readFile(t, l.policy), &policy))
	delete(policy, "service_keys")
	harness.WriteJSON(t, l.policy, policy)
	l.trustFile = filepath.Join(t.TempDir(), "trust.json")
	s.Synod(t, "trust", "write", "--out", l.trustFile)
	testkit.Retry(t, waitLimit, func() error {
		var sealing object
		if err := s.get(t, s.Nodes[0], "/node/sealing", &sealing); err != nil || sealing["sealed_at"] == nil {
			return fmt.Errorf("the node has not sealed: %v, %v", sealing, err)
		}
		return nil
	})
	disk := func() (string, synod.TxID) {
		dir, end := t.TempDir(), s.settled(t)
		testkit.NoError(t, os.CopyFS(filepath.Join(dir, "ledger"), os.DirFS(s.Ledger)))
		testkit.NoError(t, os.CopyFS(filepath.Join(dir, "sealed"), os.DirFS(filepath.Join(s.Dir, "sealed"))))
		return dir, end
	}
	s.commitWrites(t, 1)
	l.oldDisk, l.oldRoot = disk()
	s.commitWrites(t, 20) // more than a recovery writes
	w := &witnesses{drivers: l.drivers, dir: t.TempDir(), trust: object{"service_certificate": l.cert}}
	l.written = w.use(t, s.URL)[0]
	l.writtenJSON = s.jsonReceipt(t, l.written.TransactionID)
	l.newDisk, l.known = disk()
	w.eachDoes(t, func(*driver) object { return object{"op": "sync"} })
	w.wantAlerts(t, s.URL)
	l.memory = w.dir
	s.kill()
	return l
}

// witnesses returns a copy of those who knew the lost service.
func (l *lostService) witnesses(t *testing.T, trust object) *witnesses {
	w := &witnesses{drivers: l.drivers, dir: t.TempDir(), trust: trust}
	testkit.NoError(t, os.CopyFS(w.dir, os.DirFS(l.memory)))
	return w
}

func (l *lostService) resumeFromOldDisk(t *testing.T) {
	s := l.restart(t, l.oldDisk, true)
	w := l.witnesses(t, object{"service_certificate": l.cert})
	w.wantRefusal(t, s.URL, "history", "rollback")
	w.wantAlerts(t, s.URL, "rollback")
	w.wantText(t, s.URL, 3, "the check has failed")

	// A longer ledger does not hide it.
	s.commitWrites(t, 40)
	w.wantRefusal(t, s.URL, "history", "fork")
	w.wantAlerts(t, s.URL, "rollback", "fork")
	l.wantFork(t, filepath.Join(w.dir, "monitor", "fork-*.json"))
	if got := w.anchor(t, l.cert).Committed; got != l.known {
		t.Errorf("the anchor after the alerts: got %s, want %s", got, l.known)
	}
	l.acceptLoss(t, w, s)
}

func (l *lostService) recoverFromCutLedger(t *testing.T) {
	s := l.restart(t, l.oldDisk, false)
	s.commitWrites(t, 40)
	w := l.witnesses(t, object{"policy": l.policy})
	w.wantRefusal(t, s.URL, "history", "rollback")
	w.wantAlerts(t, s.URL, "rollback")
	l.acceptLoss(t, w, s)

	// The member's signature does not make a client forget what it has seen.
	l.wantLostReceiptRefused(t, s)
	l.witnesses(t, object{"policy": l.trustFile}).wantRefusal(t, s.URL, "history", "rollback")

	// Nor does the new certificate.
	l.witnesses(t, object{"service_certificate": s.ServiceCert}).wantRefusal(t, s.URL, "history", "rollback")

	// Without a policy, the new identity is refused first.
	w = l.witnesses(t, object{"service_certificate": l.cert})
	w.wantRefusal(t, s.URL, "identity", "")
	w.wantAlerts(t, s.URL, "identity")
	accept := slices.Concat([]string{"monitor", "accept", "--dir", "monitor", "--accept-loss", "1000"}, w.flags(s.URL))
	w.wantExit(t, 3, "--fingerprint", accept...)
	w.wantExit(t, 3, "not yours", append(accept, "--fingerprint", fingerprintIn(t, l.cert))...)
	l.acceptLoss(t, w, s, "--fingerprint", fingerprintIn(t, s.ServiceCert))
}

// acceptLoss moves all witnesses to a service that came from the old disk.
func (l *lostService) acceptLoss(t *testing.T, w *witnesses, s *service, more ...string) {
	t.Helper()
	count := l.known.SeqNo - l.oldRoot.SeqNo
	lost := fmt.Sprintf("lost transactions %d to %d (%d)", l.oldRoot.SeqNo+1, l.known.SeqNo, count)
	accept := func(args ...string) []string {
		return slices.Concat([]string{"monitor", "accept"}, w.flags(s.URL), more, args)
	}
	w.wantExit(t, 3, lost, accept("--dir", "monitor")...)
	w.wantExit(t, 3, lost, accept("--dir", "monitor", "--accept-loss", fmt.Sprint(count-1))...)
	w.wantExit(t, 0, lost, accept("--dir", "monitor", "--accept-loss", fmt.Sprint(count))...)
	for _, d := range w.drivers {
		w.wantExit(t, 0, lost, accept("--state", w.state(d), "--accept-loss", fmt.Sprint(count))...)
	}
	if slices.Contains(more, "--fingerprint") { // the states do not vouch for the new key
		w.wantRefusal(t, s.URL, "identity", "other_service")
		w.trust["service_certificate"] = s.ServiceCert
	}
	w.use(t, s.URL)
	end := s.settled(t)
	w.wantAlerts(t, s.URL)
	if got := w.anchor(t, s.ServiceCert).Committed; got != end {
		t.Errorf("the anchor after the loss was accepted: got %s, want %s", got, end)
	}
}

func (l *lostService) forkOneDisk(t *testing.T) {
	a, b := l.restart(t, l.newDisk, true), l.restart(t, l.newDisk, true)
	pin := object{"service_certificate": l.cert}
	w, other := l.witnesses(t, pin), l.witnesses(t, pin)

	// Each alone is an honest resume from the newest disk.
	w.use(t, a.URL)
	w.wantAlerts(t, a.URL)
	b.commitWrites(t, 40)
	other.wantAlerts(t, b.URL)
	w.wantExit(t, 0, "one history", "monitor", "compare", "monitor", filepath.Join(l.memory, "monitor"), "--url", a.URL)

	w.wantExit(t, 3, "contradict", "monitor", "compare", "monitor", filepath.Join(other.dir, "monitor", "state.json"), "--url", b.URL)
	l.wantFork(t, filepath.Join(w.dir, "fork.json"))
	w.wantAlerts(t, a.URL+","+b.URL, "fork")
	l.wantFork(t, filepath.Join(w.dir, "monitor", "fork-*.json"))

	// Clients that fail over to the other fork notice it before they write.
	w.eachDoes(t, func(d *driver) object { return w.connect(d, a.URL, b.URL) })
	end := b.settled(t)
	a.kill()
	for i, r := range w.each(func(*driver) object { return oneWrite }) {
		if r.Error == nil || r.Error.Stage != "history" || r.Error.Kind != "fork" {
			t.Errorf("%s: got %v, want a fork", w.drivers[i].language, r.Error)
		}
	}
	if got := b.settled(t); got != end {
		t.Errorf("the other fork has grown from %s to %s, want no write", end, got)
	}
}

func (l *lostService) recoverWhole(t *testing.T) {
	s := l.restart(t, l.newDisk, false)
	w := l.witnesses(t, object{"policy": l.policy})
	w.use(t, s.URL)
	w.wantAlerts(t, s.URL, "identity")
	w.wantExit(t, 0, fingerprintIn(t, s.ServiceCert), slices.Concat([]string{"monitor", "accept", "--dir", "monitor"}, w.flags(s.URL))...)
	w.wantAlerts(t, s.URL)
	if got := w.anchor(t, s.ServiceCert).Committed; got.SeqNo <= l.known.SeqNo {
		t.Errorf("the new anchor: got %s, want one after %s", got, l.known)
	}

	recovered, err := client.Connect(t.Context(), s.URL, client.WithPolicyFile(l.policy), client.WithStateFile(filepath.Join(w.dir, "go.json")))
	testkit.NoError(t, err)
	defer recovered.Close()
	id, err := synod.ParseTxID(l.written.TransactionID)
	testkit.NoError(t, err)
	if _, err := recovered.Receipt(t.Context(), id); err != nil {
		t.Errorf("the receipt of %s, from before the recovery: %v", id, err)
	}

	// Without a policy, the fingerprint is enough, because nothing is lost.
	w = l.witnesses(t, object{"service_certificate": l.cert})
	w.wantAlerts(t, s.URL, "identity")
	w.wantExit(t, 0, "change the pin", slices.Concat([]string{"monitor", "accept", "--dir", "monitor", "--fingerprint", fingerprintIn(t, s.ServiceCert)}, w.flags(s.URL))...)
	w.wantText(t, s.URL, 3, "pin the new certificate")
	w.trust["service_certificate"] = s.ServiceCert
	w.wantText(t, s.URL, 0, "verified up to")

	// Clients need only the new certificate, and keep their states.
	l.witnesses(t, object{"service_certificate": s.ServiceCert}).use(t, s.URL)

	// With the old key in its policy, a client follows no recovery.
	var policy object
	testkit.NoError(t, json.Unmarshal(readFile(t, l.policy), &policy))
	policy["service_keys"] = []object{{"value": fingerprintIn(t, l.cert)}}
	w = l.witnesses(t, object{"policy": harness.WriteJSON(t, filepath.Join(t.TempDir(), "policy.json"), policy)})
	w.wantRefusal(t, s.URL, "identity", "changed")
}

func failOver(t *testing.T, drivers []*driver) {
	s := startService(t, counterApp(t, nil), 3)
	w := &witnesses{drivers: drivers, dir: t.TempDir(), trust: object{"service_certificate": s.ServiceCert}}
	all, primary := strings.Join(s.urls(), ","), s.primary(t)
	w.wantAlerts(t, all)
	followers := slices.DeleteFunc(slices.Clone(s.Nodes), func(n *node) bool { return n == primary })
	lagging, signal := followers[0], func(sig syscall.Signal, nodes ...*node) {
		for _, n := range nodes {
			testkit.NoError(t, n.process.Signal(sig))
		}
	}
	signal(syscall.SIGSTOP, lagging)
	s.URL = primary.URL
	s.commitWrites(t, 300) // more than raft sends without a response
	w.use(t, primary.URL)
	w.wantAlerts(t, primary.URL)
	known := s.settled(t)
	signal(syscall.SIGSTOP, primary, followers[1])
	signal(syscall.SIGCONT, lagging)

	var monitor sync.WaitGroup
	monitor.Go(func() {
		w.wantExit(t, 5, `"alerts": []`, slices.Concat([]string{"monitor", "--once", "--dir", "monitor", "-o", "json", "--timeout", "2s"}, w.flags(lagging.URL))...)
	})
	for i, r := range w.each(func(d *driver) object {
		command := w.connect(d, lagging.URL)
		command["timeout_ms"] = 2000
		return command
	}) {
		if r.Error == nil || r.Error.Stage != "connection" {
			t.Errorf("%s at a follower that is cut off: got %v, want a connection error", drivers[i].language, r.Error)
		}
	}
	monitor.Wait()
	var behind struct{ Root receipt.SignedRoot }
	if testkit.NoError(t, s.get(t, lagging, "/node/root", &behind)); behind.Root.TxID.SeqNo >= known.SeqNo {
		t.Fatalf("the follower has %s, want less than %s", behind.Root.TxID, known)
	}
	signal(syscall.SIGCONT, primary, followers[1])
	w.use(t, lagging.URL, primary.URL, followers[1].URL)

	s.primary(t).kill()
	w.eachDoes(t, func(*driver) object { return oneWrite })
	w.wantAlerts(t, all)
}

// restart runs one node on a copy of a disk, and waits until the service is open again.
func (l *lostService) restart(t *testing.T, disk string, resume bool) *service {
	t.Helper()
	t.Setenv("XDG_STATE_HOME", t.TempDir()) // a member who remembers one recovery signs no other of the same service
	s := &service{Sandbox: harness.Sandbox{Dir: t.TempDir()}}
	s.ServiceCert = filepath.Join(s.Dir, "service_cert.pem")
	testkit.NoError(t, os.CopyFS(s.Dir, os.DirFS(disk)))
	from, anywhere := object{"previous_service_identity_file": l.cert}, object{"bind_address": "127.0.0.1:0"}
	if resume {
		from["sealed_resume"], from["previous_sealed_ledger_secret_location"] = true, "sealed"
	}
	config := harness.WriteJSON(t, filepath.Join(s.Dir, "config.json"), object{
		"command":      object{"type": "Recover", "service_certificate_file": s.ServiceCert, "recover": from},
		"network":      object{"node_to_node_interface": anywhere, "rpc_interfaces": object{"main": anywhere}},
		"ledger":       object{"directory": "ledger"},
		"output_files": object{"rpc_addresses_file": "rpc.json", "sealed_ledger_secret_location": "sealed"},
	})
	s.Process = harness.In(s.Dir).Start(t, os.Kill, harness.Bin("synod"), "node", "--config", config, "--log-level", "fail") // the binary that has sealed
	testkit.Retry(t, waitLimit, func() error {
		var addresses map[string]string
		text, err := os.ReadFile(filepath.Join(s.Dir, "rpc.json"))
		_, missing := textfile.ReadPEM(s.ServiceCert)
		err = errors.Join(err, missing, json.Unmarshal(text, &addresses))
		s.URL = "https://" + addresses["main"]
		return err
	})
	s.Nodes = []*node{newNode(t, s.URL, s.PID())}
	if !resume {
		testkit.Retry(t, waitLimit, func() error { return s.get(t, s.Nodes[0], "/node/ready/gov", nil) })
		s.Synod(t, "recovery", "open", "--previous-identity", l.cert, "--as", l.member)
		s.Synod(t, "recovery", "share", "submit", "--as", l.member)
	}
	testkit.Retry(t, waitLimit, func() error {
		return errors.Join(s.get(t, s.Nodes[0], "/node/ready/app", nil), s.get(t, s.Nodes[0], "/node/watch", nil))
	})
	return s
}

// wantFork verifies the only fork file that matches a pattern, as an outsider would.
func (l *lostService) wantFork(t *testing.T, pattern string) {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) != 1 {
		t.Fatalf("%s: got %v, %v, want one file", pattern, files, err)
	}
	fork, err := receipt.ParseFork(readFile(t, files[0]))
	testkit.NoError(t, err)
	testkit.NoError(t, fork.Verify(receipt.Options{ServiceCert: readFile(t, l.cert)}))
}

var oneWrite = object{"op": "write", "path": "/app/counters/history", "body": object{}}

// commitWrites writes without any check, each time with a signature of its own.
func (s *service) commitWrites(t *testing.T, count int) {
	t.Helper()
	c, err := client.Dial(s.URL, client.WithServiceCertificate(readFile(t, s.ServiceCert)))
	testkit.NoError(t, err)
	defer c.Close()
	for range count {
		_, err := c.Do(t.Context(), client.Request{Method: "POST", Path: "/app/counters/history", Wait: client.WaitCommitted})
		testkit.NoError(t, err)
	}
}

// settled waits until all transactions are committed, and returns the last one.
func (s *service) settled(t *testing.T) synod.TxID {
	t.Helper()
	c, err := client.Dial(s.URL, client.WithServiceCertificate(readFile(t, s.ServiceCert)))
	testkit.NoError(t, err)
	defer c.Close()
	var newest struct{ Root receipt.SignedRoot }
	testkit.Retry(t, waitLimit, func() error {
		if _, err := c.Get(t.Context(), "/node/root", &newest); err != nil {
			return err
		}
		read, err := c.Get(t.Context(), "/app/counters/history", nil)
		if err == nil && read.TxID != newest.Root.TxID {
			err = fmt.Errorf("the root is at %s, and the state at %s", newest.Root.TxID, read.TxID)
		}
		return err
	})
	return newest.Root.TxID
}

func fingerprintIn(t *testing.T, file string) string {
	t.Helper()
	cert, err := identity.ParseCertPEM(readFile(t, file))
	testkit.NoError(t, err)
	return identity.ServiceKID(cert.PublicKey)
}

// witnesses are a monitor and the three clients. All that they remember is in dir.
type witnesses struct {
	drivers []*driver
	dir     string
	trust   object // service_certificate or policy
}

func (w *witnesses) state(d *driver) string { return filepath.Join(w.dir, d.language+".json") }

func (w *witnesses) connect(d *driver, urls ...string) object {
	command := object{"op": "connect", "urls": urls, "state": w.state(d)}
	for key, file := range w.trust {
		command[key] = file
	}
	return command
}

// each has all clients run a command at once.
func (w *witnesses) each(command func(*driver) object) []reply {
	replies := make([]reply, len(w.drivers))
	var all sync.WaitGroup
	for i, d := range w.drivers {
		all.Go(func() { replies[i] = d.try(command(d)) })
	}
	all.Wait()
	return replies
}

// eachDoes is each for a command that must succeed.
func (w *witnesses) eachDoes(t *testing.T, command func(*driver) object) []reply {
	t.Helper()
	replies := w.each(command)
	for i, r := range replies {
		if d := w.drivers[i]; r.Error != nil {
			t.Fatalf("%s: %s: %v", d.language, command(d)["op"], r.Error)
		}
	}
	return replies
}

// use has each client connect and write.
func (w *witnesses) use(t *testing.T, urls ...string) []reply {
	t.Helper()
	w.eachDoes(t, func(d *driver) object { return w.connect(d, urls...) })
	return w.eachDoes(t, func(*driver) object { return oneWrite })
}

// wantRefusal wants each client to refuse a node, and to keep its state. An empty kind matches all.
func (w *witnesses) wantRefusal(t *testing.T, url, stage, kind string) {
	t.Helper()
	var before [][]byte
	for _, d := range w.drivers {
		before = append(before, readFile(t, w.state(d)))
	}
	for i, r := range w.each(func(d *driver) object { return w.connect(d, url) }) {
		d := w.drivers[i]
		if r.Error == nil || r.Error.Stage != stage || kind != "" && r.Error.Kind != kind {
			t.Errorf("%s: got %v, want %s/%s", d.language, r.Error, stage, kind)
		}
		if !bytes.Equal(before[i], readFile(t, w.state(d))) {
			t.Errorf("%s has changed its state", d.language)
		}
	}
}

// flags returns the options that tell synod monitor about a service.
func (w *witnesses) flags(urls string) []string {
	if policy, ok := w.trust["policy"].(string); ok {
		return []string{"--url", urls, "--policy", policy}
	}
	return []string{"--url", urls, "--service-cert", fmt.Sprint(w.trust["service_certificate"])}
}

// wantExit runs synod, which must print a text, and returns its standard output.
func (w *witnesses) wantExit(t *testing.T, code int, text string, args ...string) []byte {
	t.Helper()
	out, errs, got := harness.Runner{Dir: w.dir, Env: []string{"XDG_STATE_HOME=" + w.dir}}.Try(t, harness.Bin("synod"), args...)
	if got != code || !strings.Contains(out+errs, text) {
		t.Errorf("synod %s: got exit code %d\n%s%s\nwant %d and %q", strings.Join(args, " "), got, out, errs, code, text)
	}
	return []byte(out)
}

// wantText polls once. A monitor that fails must not say "verified".
func (w *witnesses) wantText(t *testing.T, url string, code int, text string) {
	t.Helper()
	out := w.wantExit(t, code, text, slices.Concat([]string{"monitor", "--once", "--dir", "monitor"}, w.flags(url))...)
	if code != 0 && bytes.Contains(out, []byte("verified")) {
		t.Errorf("the monitor has failed, and says: %s", out)
	}
}

// wantAlerts polls once. The monitor must then have alerts of exactly these kinds.
func (w *witnesses) wantAlerts(t *testing.T, urls string, want ...string) {
	t.Helper()
	out := w.wantExit(t, 3*min(len(want), 1), "", slices.Concat([]string{"monitor", "--once", "--dir", "monitor", "-o", "json"}, w.flags(urls))...)
	var status struct{ Alerts []struct{ Kind string } }
	testkit.NoError(t, json.Unmarshal(out, &status))
	var got []string
	for _, a := range status.Alerts {
		got = append(got, a.Kind)
	}
	if !slices.Equal(got, want) {
		t.Errorf("the monitor: got %s, want the alerts %q", out, want)
	}
}

// anchor reads the anchor of a service where the recovery commands look for it.
func (w *witnesses) anchor(t *testing.T, cert string) founding.Anchor {
	t.Helper()
	var file struct{ Anchor founding.Anchor }
	testkit.NoError(t, json.Unmarshal(readFile(t, filepath.Join(w.dir, "synod", "services", fingerprintIn(t, cert)+".json")), &file))
	return file.Anchor
}

// BenchmarkMonitor measures the share of a core that a monitor takes while a service gets 10,000
// writes a second, or as many as the machine can do. It polls five times as often as by default, so
// that a short run includes a check of the evidence.
func BenchmarkMonitor(b *testing.B) {
	s, err := bench.StartService(b.Context(), bench.Plan{Binary: harness.Bin("logging"), Dir: b.TempDir(), Nodes: 1})
	testkit.NoError(b, err)
	defer func() { testkit.NoError(b, s.Stop()) }()
	dir, url := b.TempDir(), "https://"+s.Nodes[0].Address
	id, err := client.FetchIdentity(b.Context(), url, time.Minute)
	testkit.NoError(b, err)
	testkit.NoError(b, os.WriteFile(filepath.Join(dir, "service.pem"), id.ServiceCertificate, 0o600))
	cmd := exec.CommandContext(b.Context(), harness.Bin("synod"), "monitor", "--dir", ".", "--url", url, "--service-cert", "service.pem", "--interval", "1s", "--exit-on-alert")
	cmd.Dir, cmd.Env, cmd.Stdout = dir, []string{"XDG_STATE_HOME=" + dir}, os.Stderr
	testkit.NoError(b, cmd.Start())
	b.Cleanup(func() { _ = cmd.Wait() })
	reaches := func(seqno int) func() error {
		return func() error {
			var state struct{ Root receipt.SignedRoot }
			text, err := os.ReadFile(filepath.Join(dir, "state.json"))
			if err = errors.Join(err, json.Unmarshal(text, &state)); err == nil && state.Root.TxID.SeqNo < synod.SeqNo(max(seqno, 0)) {
				err = fmt.Errorf("the monitor is at %s, want %d", state.Root.TxID, seqno)
			}
			return err
		}
	}
	testkit.Retry(b, waitLimit, reaches(1))
	for b.Loop() {
		r, err := bench.Load{
			Targets: []bench.Target{s.Nodes[0].Target}, Watch: []int{cmd.Process.Pid}, Connections: 32, Rate: 10_000, Duration: 12 * time.Second,
			Request: func(c, i int) []byte {
				return bench.Post("/app/log/private", fmt.Sprintf(`{"id":%d,"msg":"a message"}`, c*1000+i))
			},
		}.Run(b.Context())
		testkit.NoError(b, err)
		testkit.Retry(b, waitLimit, reaches(r.Requests))
		b.ReportMetric(r.PerSecond(), "writes/s")
		b.ReportMetric(100*r.CPU[0].Seconds()*r.PerSecond(), "%core")
		b.ReportMetric(0, "ns/op")
	}
}

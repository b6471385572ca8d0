//go:build e2e

package clients

import (
	"crypto/sha256"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"synod"
	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/receipt"
)

// dropper is a TCP proxy in front of all nodes, for one client. It can lose a response.
type dropper struct {
	urls  []string
	drop  atomic.Bool            // cut the connection that next has something for the client
	moved atomic.Pointer[string] // if set, the address of a node that replaces all others
}

func newDropper(t *testing.T, s *service) *dropper {
	t.Helper()
	d := &dropper{}
	for _, url := range s.urls() {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		testkit.NoError(t, err)
		t.Cleanup(func() { _ = listener.Close() })
		d.urls = append(d.urls, "https://"+listener.Addr().String())
		// Goroutine: ends with the listener. Those of its connections end with the node or the driver.
		go func() {
			for {
				client, err := listener.Accept()
				if err != nil {
					return
				}
				go d.relay(client, strings.TrimPrefix(url, "https://"))
			}
		}()
	}
	return d
}

func (d *dropper) relay(client net.Conn, address string) {
	defer func() { _ = client.Close() }()
	moved := d.moved.Load()
	if moved != nil {
		address = *moved
	}
	node, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	// Goroutine: ends when the client's connection is closed.
	go func() {
		_, _ = io.Copy(node, client)
		_ = node.Close()
	}()
	for buffer := make([]byte, 32<<10); ; {
		n, err := node.Read(buffer)
		if err != nil || d.drop.CompareAndSwap(true, false) {
			return
		}
		if _, err := client.Write(buffer[:n]); err != nil {
			return
		}
	}
}

// counterValue returns the value in a response of the application.
func counterValue(t testing.TB, r reply) int {
	t.Helper()
	var body struct{ Value int }
	testkit.NoError(t, json.Unmarshal(r.Body, &body))
	return body.Value
}

// verifyReceipt checks that a write's receipt proves this value of a counter.
func verifyReceipt(t testing.TB, s *service, r reply, counter string, value int) {
	t.Helper()
	id, err := synod.ParseTxID(r.TransactionID)
	testkit.NoError(t, err)
	parsed, err := receipt.ParseCOSE(r.Receipt)
	testkit.NoError(t, err)
	claims := sha256.Sum256(fmt.Appendf(nil, "%s=%d", counter, value))
	if _, err := parsed.Verify(receipt.Options{ServiceCert: readFile(t, s.ServiceCert), TxID: id, Claims: &claims}); err != nil {
		t.Fatalf("the receipt of %s=%d: %v", counter, value, err)
	}
}

// counting is one language's part in TestExactlyOnce.
type counting struct {
	writer, follower *driver
	proxy            *dropper
	writes           []reply
	followed         chan reply
}

// count increments the language's counter, and loses every fiftieth response.
func (c *counting) count(times int, progress func()) error {
	for range times {
		c.proxy.drop.Store(len(c.writes)%50 == 25)
		r := c.writer.try(object{"op": "write", "path": "/app/counters/" + c.writer.language, "body": object{}})
		if r.Error != nil {
			return fmt.Errorf("%s: increment %d: %w", c.writer.language, len(c.writes)+1, r.Error)
		}
		c.writes = append(c.writes, r)
		progress()
	}
	return nil
}

// countThroughAKill lets all clients increment. The primary dies when they are halfway.
func countThroughAKill(t *testing.T, s *service, all []*counting, times int) {
	t.Helper()
	primary := s.primary(t)
	var done atomic.Int64
	var clients sync.WaitGroup
	errs := make([]error, len(all))
	for i, c := range all {
		// Goroutine: ends with its increments; Wait is below.
		clients.Go(func() {
			errs[i] = c.count(times, func() {
				if done.Add(1) == int64(len(all)*times/2) {
					primary.kill()
				}
			})
		})
	}
	clients.Wait()
	testkit.NoError(t, errors.Join(errs...))
}

// TestExactlyOnce has each client increment a counter while the primary is killed three times and
// responses are lost. A second client of each language follows the feed meanwhile.
func TestExactlyOnce(t *testing.T) {
	t.Parallel()
	increments := tier.Size(t, "increments by each client", 300, 1000)
	var all []*counting
	for _, language := range languages {
		all = append(all, &counting{writer: startDriver(t, language), follower: startDriver(t, language), followed: make(chan reply, 1)})
	}
	s := startService(t, counterApp(t, nil), 7, "--election-timeout-ms", "1000") // four remain a majority
	const patience = 300_000                                                     // ms, for an overloaded machine
	for _, c := range all {
		c.proxy = newDropper(t, s)
		c.writer.do(t, s.connect(object{"urls": c.proxy.urls, "state": filepath.Join(t.TempDir(), "state.json"), "timeout_ms": patience}))
		c.follower.do(t, s.connect(object{"timeout_ms": patience}))
	}
	write := object{"op": "write", "path": "/app/counters/marks", "body": object{}}
	all[0].writer.do(t, write) // before the checkpoint, so no feed may have it
	follow := object{"op": "follow", "path": "/app/changes", "since": all[0].writer.do(t, write).TransactionID, "count": len(all) * increments}
	for _, c := range all {
		// Goroutine: ends with the feed's last event, or with the driver.
		go func() { c.followed <- c.follower.try(follow) }()
	}

	for _, times := range []int{increments / 3, increments / 3, increments - 2*(increments/3)} {
		countThroughAKill(t, s, all, times)
	}

	var ids []synod.TxID
	for _, c := range all {
		ids = append(ids, c.judge(t, s, increments)...)
	}
	slices.SortFunc(ids, func(a, b synod.TxID) int { return int(a.SeqNo) - int(b.SeqNo) }) //nolint:gosec // a few thousand
	views := slices.CompactFunc(slices.Clone(ids), func(a, b synod.TxID) bool { return a.View == b.View })
	if len(views) < 4 {
		t.Errorf("the views begin with %v, want three changes of the primary", views)
	}
	for _, c := range all {
		r := <-c.followed
		if r.Error != nil || !slices.EqualFunc(r.IDs, ids, func(text string, id synod.TxID) bool { return text == id.String() }) {
			t.Errorf("%s: the feed's %d events are not the %d writes in order (error: %v)", c.follower.language, len(r.IDs), len(ids), r.Error)
		}
	}
}

// judge checks one counter and its receipts, and returns the transactions.
func (c *counting) judge(t *testing.T, s *service, increments int) (ids []synod.TxID) {
	t.Helper()
	language, replayed := c.writer.language, 0
	for i, r := range c.writes {
		if got := counterValue(t, r); got != i+1 || !r.Wrote {
			t.Fatalf("%s: increment %d gave %d, wrote: %t", language, i+1, got, r.Wrote)
		}
		verifyReceipt(t, s, r, language, i+1)
		id, _ := synod.ParseTxID(r.TransactionID) // verifyReceipt has checked it
		ids = append(ids, id)
		if r.Replayed {
			replayed++
		}
	}
	// A POST goes to the primary, which cannot lag.
	r := c.writer.do(t, object{"op": "write", "path": "/app/nothing/" + language, "body": object{}})
	if got := counterValue(t, r); got != increments || r.Wrote || len(r.Receipt) > 0 {
		t.Errorf("%s: the counter is %d, want %d; reading it wrote: %t", language, got, increments, r.Wrote)
	}
	if t.Logf("%s: %d responses were replayed", language, replayed); replayed == 0 {
		t.Errorf("%s: no lost response was replayed", language)
	}
	return ids
}

// policyFor writes a policy that the service satisfies. flags replace its values.
func policyFor(t testing.TB, s *service, flags ...string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "policy.json")
	s.Synod(t, append([]string{"attest", "policy", s.URL, "--out", file}, flags...)...)
	return file
}

// TestAuthentication writes with each way to authenticate, and connects by a policy.
func TestAuthentication(t *testing.T) {
	t.Parallel()
	s := startService(t, counterApp(t, nil), 1)
	cert, key := s.Users[0]+"_cert.pem", s.Users[0]+"_privk.pem"
	block, _ := pem.Decode(readFile(t, cert))
	user := fmt.Sprintf("%x", sha256.Sum256(block.Bytes))
	good, bad := policyFor(t, s), policyFor(t, s, "--constitution", "default")
	for _, language := range languages {
		t.Run(language, func(t *testing.T) {
			d := startDriver(t, language)
			for i, way := range []struct {
				path, caller string
				options      object
			}{
				{"cert", user, object{"cert": cert, "key": key}},
				{"token", "alice", object{"token": token(t, "alice")}},
				{"cose", user, object{"cert": cert, "key": key, "cose": true}},
			} {
				write := object{"op": "write", "path": "/app/" + way.path + "/" + language, "body": object{"by": 2}}
				d.do(t, s.connect(nil))
				if r := d.try(write); r.Error == nil || r.Error.Stage != "request" {
					t.Errorf("%s without credentials: got %v, want an error of the stage request", way.path, r.Error)
				}
				d.do(t, s.connect(way.options))
				r := d.do(t, write)
				verifyReceipt(t, s, r, language, 2*(i+1))
				if !strings.Contains(string(r.Body), `"`+way.caller+`"`) {
					t.Errorf("%s: got %s, want the caller %s", way.path, r.Body, way.caller)
				}
			}

			pinned := d.do(t, s.connect(nil)).Fingerprint
			if got := d.do(t, s.connect(object{"service_certificate": nil, "policy": good})).Fingerprint; got != pinned || len(got) != 64 {
				t.Errorf("the fingerprint is %q by the policy, and %q by the certificate", got, pinned)
			}
			verifyReceipt(t, s, d.do(t, object{"op": "write", "path": "/app/counters/" + language, "body": object{}}), language, 7)
			if got := counterValue(t, d.do(t, object{"op": "read", "path": "/app/counters/" + language})); got != 7 {
				t.Errorf("read %d, want 7", got)
			}
			if r := d.try(s.connect(object{"service_certificate": nil, "policy": bad})); r.Error == nil || r.Error.Stage != "evidence" {
				t.Errorf("a policy for another constitution: got %v, want an error of the stage evidence", r.Error)
			}
			if r := d.try(s.connect(object{"service_certificate": cert})); r.Error == nil || r.Error.Stage != "identity" {
				t.Errorf("another certificate: got %v, want an error of the stage identity", r.Error)
			}
		})
	}
}

// TestInstallFromGit installs the packages from a repository with the sources as they are, committed
// or not. It has no verifier.wasm, so each installation must build it.
func TestInstallFromGit(t *testing.T) {
	tier.Search(t, "make long") // the other tests install the same sources as a wheel and a tarball
	t.Parallel()
	clone := t.TempDir()
	harness.In(clone).Run(t, "git", "init", "-q")
	harness.In(clone).Run(t, "git", "--git-dir=.git", "--work-tree="+testkit.Repo(), "add", "-A")
	harness.In(clone).Run(t, "git", "-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false", "commit", "-q", "-m", "all")
	address := "git+file://" + filepath.ToSlash(clone)
	s := startService(t, counterApp(t, nil), 1)
	policy := policyFor(t, s)
	for language, install := range map[string]func(t *testing.T, dir string) []string{
		"python": func(t *testing.T, dir string) []string {
			return pipInstall(t, dir, address+"#subdirectory=clients/python")
		},
		"typescript": func(t *testing.T, dir string) []string {
			testkit.NoError(t, os.WriteFile(filepath.Join(dir, "package.json"), []byte("{}"), 0o600))
			harness.In(dir).Run(t, "npm", "install", "--no-audit", "--no-fund", "--prefer-offline", address)
			return []string{"node", copyInto(t, dir, "e2e/clients/drivers/driver.mjs")}
		},
	} {
		t.Run(language, func(t *testing.T) {
			d := runDriver(t, language, install(t, t.TempDir()))
			d.do(t, s.connect(object{"service_certificate": nil, "policy": policy}))
			verifyReceipt(t, s, d.do(t, object{"op": "write", "path": "/app/counters/" + language, "body": object{}}), language, 1)
		})
	}
}

// BenchmarkVerifiedWrite reports what verifying adds to the median time of a committed write, and the client's CPU time.
func BenchmarkVerifiedWrite(b *testing.B) {
	s := startService(b, counterApp(b, nil), 1)
	for _, language := range languages {
		b.Run(language, func(b *testing.B) {
			d := startDriver(b, language)
			d.do(b, s.connect(nil))
			r := d.do(b, object{"op": "bench", "path": "/app/counters/" + language, "body": object{}, "count": b.N})
			b.ReportMetric(0, "ns/op") // it would include the installation
			b.ReportMetric(r.PlainMS, "plain-ms")
			b.ReportMetric(r.VerifiedMS-r.PlainMS, "added-ms")
			if r.CPUMS > 0 { // Go's driver does not measure it
				b.ReportMetric(r.CPUMS, "CPU-ms")
			}
		})
	}
}

//go:build e2e

package clients

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// withVerifier are the clients that run the verifier as WebAssembly.
var withVerifier = []string{"typescript", "python"}

func (s *service) trustFile(t testing.TB) string {
	name := filepath.Join(t.TempDir(), "trust.json")
	s.Synod(t, "trust", "write", "--out", name)
	return name
}

func (s *service) connectBy(trustFile string) object {
	return s.connect(object{"service_certificate": nil, "policy": trustFile})
}

// TestVerifierIsLoadedOnlyWhenNeeded also notices if nodes change the form of a response, which would cost seconds.
// internal/trust/testdata/unchanged.json has many more cases.
func TestVerifierIsLoadedOnlyWhenNeeded(t *testing.T) {
	tier.Search(t, "make long") // it is about speed
	t.Parallel()
	s := startService(t, counterApp(t, nil), 1)
	file := s.trustFile(t)
	changed := func(old, next string) string {
		name := filepath.Join(t.TempDir(), "changed.json")
		testkit.NoError(t, os.WriteFile(name, []byte(strings.Replace(harness.ReadText(t, file), old, next+old, 1)), 0o600))
		return name
	}
	refused := map[string]string{
		"evidence/host_data": changed(`"service_keys"`, `"snp": {"host_data": [], "measurements": [], "minimum_tcb": []},`),
		"evidence/malformed": changed(`"threshold"`, `"quorum": 1,`),
	}
	for _, language := range withVerifier {
		d := startDriver(t, language)
		d.do(t, s.connectBy(file))
		written := d.do(t, object{"op": "write", "path": "/app/counters/n", "body": object{}})
		if !written.Wrote || d.do(t, object{"op": "loaded"}).Loaded {
			t.Errorf("%s: want a verified write without the verifier", language)
		}
		for want, policy := range refused {
			r := d.try(s.connectBy(policy))
			if r.Error == nil || r.Error.Stage+"/"+r.Error.Kind != want || !d.do(t, object{"op": "loaded"}).Loaded {
				t.Errorf("%s: got %v, want %s from the verifier", language, r.Error, want)
			}
		}
	}
}

// BenchmarkConcurrentWrites counts the requests for each verified write, while 16 writers make b.N writes each.
func BenchmarkConcurrentWrites(b *testing.B) {
	const writers = 16
	s := startService(b, counterApp(b, nil), 1)
	for _, name := range append(slices.Clone(languages), "asyncio") {
		b.Run(name, func(b *testing.B) {
			d := startNamed(b, name)
			d.do(b, s.connect(nil))
			burst := object{"op": "burst", "path": "/app/counters/" + name, "body": object{}, "count": 2, "writers": writers}
			d.do(b, burst) // Python syncs on each new connection
			burst["count"] = b.N
			r := d.do(b, burst)
			b.ReportMetric(0, "ns/op") // it would include the installation
			b.ReportMetric(float64(r.Requests)/float64(writers*b.N), "requests/op")
		})
	}
}

// BenchmarkFirstWrite measures the CPU time of a process without a cache that connects, writes once and ends.
func BenchmarkFirstWrite(b *testing.B) {
	s := startService(b, counterApp(b, nil), 1)
	file := s.trustFile(b)
	for _, language := range withVerifier {
		b.Run(language, func(b *testing.B) {
			installed(b, language)
			firstWrite(b, language, s.connect(nil)) // Python compiles its sources, as pip would have
			var pinned, trusted time.Duration
			for range b.N {
				pinned += firstWrite(b, language, s.connect(nil))
				trusted += firstWrite(b, language, s.connectBy(file))
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(pinned.Seconds()/float64(b.N), "pin-CPU-s/op")
			b.ReportMetric(trusted.Seconds()/float64(b.N), "trust-file-CPU-s/op")
			b.ReportMetric(trusted.Seconds()/pinned.Seconds(), "times")
		})
	}
}

func firstWrite(b *testing.B, language string, connect object) time.Duration {
	var in bytes.Buffer
	for _, command := range []object{connect, {"op": "write", "path": "/app/counters/first", "body": object{}}} {
		testkit.NoError(b, json.NewEncoder(&in).Encode(command))
	}
	command := installations[language].driver
	cmd := exec.CommandContext(b.Context(), command[0], command[1:]...)
	cmd.Dir, cmd.Stdin, cmd.Env = home, &in, append(os.Environ(), "XDG_CACHE_HOME="+b.TempDir())
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(strings.ReplaceAll(string(out), " ", ""), `"wrote":true`) {
		b.Fatalf("%v: %s", err, out)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}

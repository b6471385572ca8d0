//go:build e2e

package logs

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// rotatedFiles is the number of files that logrotate keeps. It deletes one in each of the last rounds.
const rotatedFiles = 2

// host has a user, a state directory, and a log that logrotate rotates.
type host struct {
	service
	dir    string
	file   *os.File
	packed bool
	want   []string
	output string // of all its imports
}

func newHost(s service, user, method string) *host {
	dir := s.t.TempDir()
	s.run = harness.In(dir).WithEnv(append(s.Env(), "SYNOD_USER="+user, "XDG_STATE_HOME="+filepath.Join(dir, "state")))
	h := &host{service: s, dir: dir}
	config := fmt.Sprintf("%q {\nrotate %d\ncompress\ndelaycompress\n%s\n}\n", filepath.Join(dir, "app.log"), rotatedFiles, method)
	testkit.NoError(s.t, os.WriteFile(filepath.Join(dir, "logrotate.conf"), []byte(config), 0o600))
	h.open()
	s.t.Cleanup(func() { testkit.NoError(s.t, h.file.Close()) })
	return h
}

func (h *host) open() {
	h.file = testkit.Must(os.OpenFile(filepath.Join(h.dir, "app.log"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600))
}

// write adds the same lines on each host and in each file. Only their number differs.
func (h *host) write(count int) {
	var lines []string
	for i := range count {
		lines = append(lines, []string{"door opened", "door opened", "door closed"}[i%3])
	}
	h.want = append(h.want, lines...)
	testkit.Must(h.file.WriteString(strings.Join(lines, "\n") + "\n"))
}

func (h *host) rotate() {
	h.run.Run(h.t, testkit.Repo("tools/unpacked"), "logrotate", "--force", "--state", "logrotate.state", "logrotate.conf")
	testkit.NoError(h.t, h.file.Close())
	h.open()
}

func (h *host) importArgs() []string {
	files := testkit.Must(filepath.Glob(filepath.Join(h.dir, "app.log*")))
	slices.Reverse(files)
	return append([]string{"entry", "import", "--format", "text", "--collection", "app", "--overlap", "keep", fmt.Sprint("--packed=", h.packed)}, files...)
}

func (h *host) importAll() {
	h.output += h.run.RunCombined(h.t, harness.Bin("synod"), h.importArgs()...)
}

// startImport returns when the importer has written an entry.
func (h *host) startImport() *harness.Process {
	before := h.seqNo()
	p := h.run.Start(h.t, os.Kill, harness.Bin("synod"), h.importArgs()...)
	testkit.Eventually(h.t, patience, "the import begins", func() bool { return h.seqNo() > before+1 })
	return p
}

// stop kills an importer, and reports whether it was still running.
func (h *host) stop(importer *harness.Process) bool {
	killed := importer.Stop() == -1
	h.output += importer.Output(h.t)
	return killed
}

// linesByWriter returns the lines of each writer, in the order of their first entries, and the number of those in packs.
func (s service) linesByWriter() (all [][]string, packed int) {
	var writers []string
	out := s.run.Run(s.t, harness.Bin("synod"), "entry", "list", "--collection", "app", "--lines", "--limit", "0", "-o", "json")
	for line := range strings.Lines(out) {
		var e struct {
			Contents, Writer string
			Lines            int
		}
		testkit.NoError(s.t, json.Unmarshal([]byte(line), &e))
		if !slices.Contains(writers, e.Writer) {
			writers, all = append(writers, e.Writer), append(all, nil)
		}
		i := slices.Index(writers, e.Writer)
		all[i] = append(all[i], e.Contents)
		packed += min(e.Lines, 1)
	}
	return all, packed
}

func TestTwoHostsUnderLogrotateLoseNoRepeatedLine(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	sandbox := harness.In(dir).StartSandbox(t, append([]string{"--kind", "ledger", "--users", "2", "--dir", filepath.Join(dir, "sb")}, harness.LocalNodes(3)...)...)
	s := service{sandbox, t, harness.In(dir).WithEnv(append(sandbox.Env(), "SYNOD_USER="+sandbox.Users[0], "XDG_STATE_HOME="+filepath.Join(dir, "state")))}
	s.run.Run(t, harness.Bin("synod"), "entry", "user", "add", sandbox.Users[1]+"_cert.pem", "--role", "Contributor")
	hosts := []*host{newHost(s, sandbox.Users[0], "create"), newHost(s, sandbox.Users[1], "copytruncate")}
	killed := map[bool]bool{}

	for round := range 4 {
		for i, h := range hosts {
			h.packed = (round+i)%2 == 0
			// Of any two files, one begins with the other. A packed import needs more lines to be killed within it.
			h.write(300 * (round + 1))
			if round == 0 || h.packed {
				h.write(map[bool]int{false: 300, true: 9000}[h.packed])
			}
			primary := 0
			if round == 2 && i == 0 {
				primary = s.otherPrimary()
				hosts[1].importAll() // all nodes know the new primary, and the ledger is at rest
			}
			importer := h.startImport()
			if primary != 0 {
				testkit.NoError(t, syscall.Kill(primary, syscall.SIGKILL))
				h.importAll() // beside the first one
			}
			killed[h.packed] = h.stop(importer) || killed[h.packed]
			h.write(3)
			h.rotate()
			h.write(3)
			h.packed = true
			h.importAll()
		}
	}

	if !killed[false] || !killed[true] {
		t.Errorf("each importer of a kind had ended before its kill: %v", killed)
	}
	got, packed := s.linesByWriter()
	if len(got) != len(hosts) || packed == 0 || packed == len(got[0])+len(got[1]) {
		t.Fatalf("got %d writers, and %d lines in packs", len(got), packed)
	}
	for i, h := range hosts {
		missing := h.want
		for _, line := range got[i] {
			if len(missing) > 0 && missing[0] == line {
				missing = missing[1:]
			}
		}
		t.Logf("host %d: %d lines, %d in the ledger", i, len(h.want), len(got[i]))
		// Each new file gets a warning here, but only one warning announces that a file may be stored twice.
		unannounced := len(got[i]) > len(h.want) && !strings.Contains(h.output, "can be stored twice")
		if len(missing) > 0 || unannounced {
			t.Errorf("host %d: the ledger has %d lines for %d, and lacks %d\n%s", i, len(got[i]), len(h.want), len(missing), h.output)
		}
	}
}

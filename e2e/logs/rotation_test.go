//go:build e2e

package logs

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod"
	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

const (
	linesPerWrite = 1500
	patience      = time.Minute
	banner        = `{"log":"opened"}`
)

// appLog is a program's log, with the tool that rotates it.
type appLog struct {
	t       *testing.T
	dir     string
	file    *os.File // without O_APPEND, so that it leaves NUL bytes after a truncation
	rotated []string // oldest first
	want    []string // the good lines
	bad     int
}

func (l *appLog) path() string { return filepath.Join(l.dir, "app.log") }

func (l *appLog) print(text string) { testkit.Must(l.file.WriteString(text)) }

func (l *appLog) open() {
	l.file = testkit.Must(os.Create(l.path()))
	l.begin()
}

func (l *appLog) begin() {
	l.print(banner + "\n")
	l.want = append(l.want, banner)
}

// write adds lines, some of them equal and one bad. It returns the missing end of the last one.
func (l *appLog) write() (rest string) {
	var text strings.Builder
	fmt.Fprintf(&text, "{\"visit\":%d,\"inLatin1\":\"J\xf6rg\"}\n", l.bad)
	l.bad++
	for i := range linesPerWrite {
		line := fmt.Sprintf(`{"request":%d,"state":"served"}`, len(l.want))
		if i%100 == 50 || i%100 == 51 {
			line = `{"state":"alive"}`
		}
		l.want = append(l.want, line)
		text.WriteString(line + "\n")
	}
	cut := text.Len() - len("served\n")
	l.print(text.String()[:cut])
	return text.String()[cut:]
}

func (l *appLog) nextName() string {
	l.rotated = append(l.rotated, fmt.Sprintf("%s.%d", l.path(), len(l.rotated)))
	return l.rotated[len(l.rotated)-1]
}

func (l *appLog) rename() {
	testkit.NoError(l.t, os.Rename(l.path(), l.nextName()))
	testkit.NoError(l.t, l.file.Close())
	l.open()
}

func (l *appLog) copyTruncate() {
	testkit.NoError(l.t, os.WriteFile(l.nextName(), []byte(harness.ReadText(l.t, l.path())), 0o600))
	testkit.NoError(l.t, os.Truncate(l.path(), 0))
	l.begin()
}

// compress replaces the newest rotated file. It calls meanwhile when half of the gzip file is written.
func (l *appLog) compress(meanwhile func()) {
	plain := l.rotated[len(l.rotated)-1]
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	testkit.Must(w.Write([]byte(harness.ReadText(l.t, plain))))
	testkit.NoError(l.t, w.Close())
	testkit.NoError(l.t, os.WriteFile(plain+".gz", packed.Bytes()[:packed.Len()/2], 0o600))
	l.rotated = slices.Insert(l.rotated, len(l.rotated)-1, plain+".gz")
	meanwhile()
	testkit.NoError(l.t, os.WriteFile(plain+".gz", packed.Bytes(), 0o600))
	testkit.NoError(l.t, os.Remove(plain))
	l.rotated = l.rotated[:len(l.rotated)-1]
}

func (l *appLog) importArgs() []string {
	return slices.Concat([]string{"entry", "import", "--format", "jsonl", "--collection", "app", "--source", "host", "--overlap", "keep", "--rejects", "rejects.jsonl"}, l.rotated, []string{l.path()})
}

// service is a ledger of three nodes.
type service struct {
	harness.Sandbox
	t   *testing.T
	run harness.Runner
}

func (s service) contents() (all []string) {
	out := s.run.Run(s.t, harness.Bin("synod"), "entry", "list", "--collection", "app", "--limit", "0", "-o", "json")
	for line := range strings.Lines(out) {
		var e struct{ Contents string }
		testkit.NoError(s.t, json.Unmarshal([]byte(line), &e))
		all = append(all, e.Contents)
	}
	return all
}

// seqNo returns the number of the newest transaction that the first node knows to be committed.
func (s service) seqNo() synod.SeqNo {
	var commit struct {
		ID synod.TxID `json:"transaction_id"`
	}
	out := s.run.Run(s.t, "curl", "-sSf", "--noproxy", "*", "--cacert", s.ServiceCert, s.URL+"/node/commit")
	testkit.NoError(s.t, json.Unmarshal([]byte(out), &commit))
	return commit.ID.SeqNo
}

// startImport returns when the importer has begun to write.
func (s service) startImport(args []string) *harness.Process {
	before := s.seqNo()
	p := s.run.Start(s.t, os.Kill, harness.Bin("synod"), args...)
	testkit.Eventually(s.t, patience, "the import begins", func() bool { return s.seqNo() > before+20 })
	return p
}

// otherPrimary makes a node the primary that is not the first, whose end would end the sandbox.
func (s service) otherPrimary() (pid int) {
	first := testkit.Must(strconv.Atoi(strings.TrimSpace(harness.ReadText(s.t, filepath.Join(s.Dir, "node.pid")))))
	testkit.NoError(s.t, syscall.Kill(first, syscall.SIGSTOP))
	defer func() { testkit.NoError(s.t, syscall.Kill(first, syscall.SIGCONT)) }()
	testkit.Retry(s.t, patience, func() error {
		for _, node := range s.Others {
			_, _, code := s.run.Try(s.t, "curl", "-sSf", "--noproxy", "*", "--cacert", s.ServiceCert, node.URL+"/node/primary")
			if code == 0 {
				pid = node.PID
				return nil
			}
		}
		return errors.New("no other node is the primary")
	})
	return pid
}

func TestRotatedLogEndsWithEachLineOnce(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	sandbox := harness.In(dir).StartSandbox(t, append([]string{"--kind", "ledger", "--dir", filepath.Join(dir, "sb")}, harness.LocalNodes(3)...)...)
	env := append(sandbox.Env(), "SYNOD_USER="+sandbox.Users[0], "XDG_STATE_HOME="+filepath.Join(dir, "state"))
	s := service{sandbox, t, harness.In(dir).WithEnv(env)}
	log := &appLog{t: t, dir: dir}
	log.open()
	importAll := func() { s.run.Run(t, harness.Bin("synod"), log.importArgs()...) }
	killed := 0
	killImport := func() {
		if s.startImport(log.importArgs()).Stop() == -1 {
			killed++
		}
	}

	for round := range 3 {
		rest := log.write()
		killImport()
		importAll()
		log.print(rest)

		rest = log.write()
		if round == 1 {
			primary := s.otherPrimary()
			importAll() // all nodes know the new primary, and the ledger is at rest
			log.print(rest)
			rest = log.write()
			importer := s.startImport(log.importArgs())
			testkit.NoError(t, syscall.Kill(primary, syscall.SIGKILL))
			importAll() // beside the first one
			importer.Stop()
		}
		if round == 2 { // the program dies before its line end
			rest = strings.TrimSuffix(rest, "\n")
		}
		log.print(rest)
		if round%2 == 0 {
			log.rename()
		} else {
			log.copyTruncate()
		}
		if round != 1 {
			killImport()
		}
		log.compress(importAll)
		importAll()
	}
	log.print(log.write())
	importAll()
	testkit.NoError(t, log.file.Close())

	if killed == 0 {
		t.Error("each importer had ended before its kill")
	}
	got := s.contents()
	for i := range min(len(got), len(log.want)) {
		if got[i] != log.want[i] {
			t.Fatalf("entry %d is %q, want %q", i+1, got[i], log.want[i])
		}
	}
	if len(got) != len(log.want) {
		t.Errorf("the ledger has %d entries, want %d", len(got), len(log.want))
	}
	if n := strings.Count(harness.ReadText(t, filepath.Join(dir, "rejects.jsonl")), "\n"); n != log.bad {
		t.Errorf("%d lines were set aside, want %d", n, log.bad)
	}
}

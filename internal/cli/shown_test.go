package cli

import (
	"context"
	"maps"
	"net/http/httptrace"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/consortium/servicefile"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/testkit"
	"synod/internal/trust"
)

// reader is a command of m2 that only reads, on a machine of its own.
type reader struct {
	name, line string
	shows      string // a pattern for the decision in its output
	code       int    // after Ctrl-C
	// isCutOff makes the host stop the node as soon as the command has saved anything more.
	isCutOff bool
}

type writerFunc func([]byte)

func (f writerFunc) Write(b []byte) (int, error) {
	f(b)
	return len(b), nil
}

// read calls meanwhile after the reader's first comparison, and interrupts the reader when it prints the decision.
// home-NAME gets the state that a SIGKILL would leave at that moment.
func (s apart) read(r reader, meanwhile func()) {
	home := "running-" + r.name
	s.must(os.CopyFS(home, os.DirFS("home-m2")))
	vars := maps.Clone(s.env)
	vars["XDG_STATE_HOME"], vars["SYNOD_SERVICE_CERT"] = home, ""
	file := testkit.Must(filepath.Glob(home + "/synod/services/*.json"))[0]
	saved := func() *servicefile.File { return testkit.Must(servicefile.Parse(testkit.Must(os.ReadFile(file)))) }
	before := saved() // an earlier command may have shown something, so only a change counts

	var wasCutOff atomic.Bool
	ctx, interrupt := context.WithCancel(trust.WithRoots(s.t.Context(), s.root))
	defer interrupt()
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GetConn: func(string) {
		if meanwhile != nil && !saved().At.Equal(before.At) {
			once := meanwhile
			meanwhile = nil
			once()
		}
		shown := saved().Shown
		if r.isCutOff && len(shown) > 0 && !slices.Equal(before.Shown, shown) {
			wasCutOff.Store(true)
			s.stop()
		}
	}})
	var out, said strings.Builder
	hasShown := false
	stdout := writerFunc(func(b []byte) {
		out.Write(b)
		if !hasShown && regexp.MustCompile(r.shows).MatchString(out.String()) {
			hasShown = true
			s.must(os.CopyFS("home-"+r.name, os.DirFS(home)))
			interrupt()
		}
	})
	env := command.Env{Stdin: strings.NewReader(""), Stdout: stdout, Stderr: &said, Getenv: func(name string) string { return vars[name] }, Roots: s.root}
	code := Run(ctx, env, strings.Fields(r.line+" --policy trust.json --timeout 1m"))
	if code != r.code || !hasShown || strings.Contains(said.String(), "not confirmed") {
		s.t.Fatalf("synod %s: got exit code %d, want %d and %q, with no doubt about the commit:\n%s%s", r.line, code, r.code, r.shows, &out, &said)
	}
	if r.isCutOff && !wasCutOff.Load() {
		s.t.Fatalf("synod %s did not save what it shows before it asked the node again", r.line)
	}
}

// The members ban old firmware after each command has compared the service, and before it reads.
func TestDecisionThatACommandHasShownCountsAsSeen(t *testing.T) {
	s := newApart(t)
	cpuid := regexp.MustCompile(`"cpuid": "(\w+)"`).FindStringSubmatch(string(testkit.Must(os.ReadFile("policy.json"))))[1]
	id := s.propose("m0", `set_snp_minimum_tcb_version_hex --arg cpuid="`+cpuid+`" --arg tcb_version=dc19000000000004`)
	s.does("m2", "status --as m2")
	s.backUp("A", "cut")
	readers := []reader{
		{name: "show", line: "proposal show " + id, shows: "Accepted"},
		{name: "watch", line: "proposal watch " + id, shows: "Accepted", code: 1},
		{name: "tail", line: "ledger tail public:ccf.gov.proposals_info --since start", shows: " removed"}, // the decision deletes an older proposal
		{name: "status", line: "status", shows: "Open|open"},
		{name: "list", line: "proposal list", shows: id + " +Accepted", isCutOff: true},
	}
	run := func() { s.decide("m1", id) }
	for _, r := range readers {
		inner := run // so that one decision falls into all commands
		run = func() { s.read(r, inner) }
	}
	run()
	refuses := func(r reader, text string) {
		out, code := s.on(r.name, approveOnce+"--as m2")
		if code != command.ExitUnverified || !strings.Contains(out, text) {
			t.Errorf("after synod %s: got exit code %d, want a refusal with %q", r.line, code, text)
		}
	}

	s.stop()
	s.recoverOn("cut", "B", s.withFirmware(snp.TCB{4, 0, 0, 0, 0, 0, 0x19, 0xdc}, 1))
	for _, r := range readers {
		refuses(r, "would be lost")
	}

	s.stop()
	s.recoverOn("A", "banned", s.onChip(2))
	for _, r := range readers { // the one that was cut off learns of the ban from the ballots
		refuses(r, "members have banned this machine")
	}
}

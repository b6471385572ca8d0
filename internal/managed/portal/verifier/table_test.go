package main

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/lab/recoveries"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

type object = map[string]any

// played is the result of portal/src/trust/testdata/recoveries.ts for one story.
type played struct {
	Approval, Step string // what the page says on each of its two ways to a share
	Moved          bool   // the browser has followed the lost service to another key
	Error          string
}

// browserRun has the nodes of one story. Each way to send a share has its own recovering node.
type browserRun struct {
	*recoveries.Story
	approval, step, consent *recoveries.Node
}

// serve puts a story's nodes at paths of their own, and returns what the browser has to know.
func (r browserRun) serve(mux *http.ServeMux, url string, number int) object {
	count := 0
	at := func(n *recoveries.Node) object {
		count++
		prefix := fmt.Sprintf("/%d/%d", number, count)
		mux.Handle(prefix+"/", http.StripPrefix(prefix, n))
		return object{"url": url + prefix, "key": n.Key, "certificate": n.Certificate(), "withholds": n.WithholdsJoinPolicy}
	}
	visits := []object{}
	for _, v := range r.Visits {
		visits = append(visits, object{"node": at(v.Node), "acts": v.Acts, "votesFor": v.VotesFor})
	}
	story := object{"first": at(r.First), "visits": visits, "approval": at(r.approval), "step": at(r.step), "consent": at(r.consent)}
	if r.Policy != nil {
		story["policy"] = testkit.Must(r.Policy.Encode())
	}
	return story
}

func writeJSON(t *testing.T, value any) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "file.json")
	testkit.NoError(t, os.WriteFile(file, testkit.Must(json.Marshal(value)), 0o600))
	return file
}

func run(t *testing.T, dir string, env []string, args ...string) {
	t.Helper()
	c := exec.CommandContext(t.Context(), args[0], args[1:]...)
	c.Dir = dir
	c.Env = append(os.Environ(), env...)
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%q: %v\n%s", args, err, out)
	}
}

// buildVerifier returns the module of portal/build.mjs, with one more file.
func buildVerifier(t *testing.T) string {
	t.Helper()
	here := testkit.Repo("internal", "managed", "portal", "verifier")
	overlay := writeJSON(t, object{"Replace": object{filepath.Join(here, "simulated.go"): filepath.Join(here, "testdata", "simulated.go")}})
	module := filepath.Join(t.TempDir(), "verifier.wasm")
	run(t, here, []string{"GOOS=js", "GOARCH=wasm", "CGO_ENABLED=0"},
		"go", "build", "-trimpath", "-buildvcs=false", "-gcflags=all=-dwarf=false", "-ldflags=-s -w", "-overlay", overlay, "-o", module)
	return module
}

// touchSources tells Go's cache of results which files the other processes read.
func touchSources(t *testing.T) {
	t.Helper()
	for _, dir := range []string{".", testkit.Repo("portal", "src"), testkit.Repo("portal", "generated")} {
		testkit.NoError(t, filepath.WalkDir(dir, func(_ string, _ fs.DirEntry, err error) error { return err }))
	}
}

func playInBrowser(t *testing.T, runs []browserRun) []played {
	t.Helper()
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	defer server.Close()
	var stories []object
	for i, r := range runs {
		stories = append(stories, r.serve(mux, server.URL, i))
	}
	encryptionKey, public := recoveries.EncryptionKey()
	file := writeJSON(t, object{
		"stories": stories, "proposalId": recoveries.ProposalID,
		"member": object{
			"memberId": recoveries.MemberID, "certificate": recoveries.Member.CertPEM, "encryptionKey": public,
			"pkcs8": testkit.Must(x509.MarshalPKCS8PrivateKey(recoveries.Member.Key)), "encPkcs8": testkit.Must(x509.MarshalPKCS8PrivateKey(encryptionKey)),
		},
	})
	env := []string{"SYNOD_STORIES=" + file, "SYNOD_VERIFIER=" + buildVerifier(t), "SYNOD_SIMULATED_ROOTS=" + recoveries.Roots().Fingerprints()}
	run(t, testkit.Repo("portal"), env, "node", "node_modules/vitest/vitest.mjs", "run", "--config", "src/trust/testdata/vitest.config.ts")
	var results []played
	testkit.NoError(t, json.Unmarshal(testkit.Must(os.ReadFile(file+".results")), &results))
	return results
}

func TestTableOfRecoveries(t *testing.T) {
	tier.Check(t)
	tier.WithoutDetector(t)
	_, err := os.Stat(testkit.Repo("portal", "generated", "wasm_exec.js"))
	if err != nil {
		t.Skip("the portal is not built: install Node.js, and run make portal")
	}
	touchSources(t)
	var runs []browserRun
	for _, story := range recoveries.Stories(t, recoveries.Browser) {
		runs = append(runs, browserRun{story, story.Recovering, story.Story().Recovering, story.Story().Recovering})
	}
	rows := len(runs)
	shares := recoveries.ShareStories()
	for _, story := range shares {
		runs = append(runs, browserRun{story.Story, story.Recovering, story.Row.Story().Recovering, story.Row.Story().Recovering})
	}
	results := playInBrowser(t, runs)
	for i, r := range runs[:rows] {
		t.Run(r.String(), func(t *testing.T) { r.check(t, results[i]) })
	}
	for i, story := range shares {
		t.Run(story.String(), func(t *testing.T) { runs[rows+i].checkShare(t, results[rows+i], story.IsOwn) })
	}
}

func (r browserRun) checkShare(t *testing.T, got played, isOwn bool) {
	t.Helper()
	isRefused := strings.Contains(got.Error, "the share is not of the service")
	if r.approval.TakeShare() != isOwn || r.step.TakeShare() != isOwn || isRefused == isOwn {
		t.Errorf("want the share sent on both ways: %t: %+v", isOwn, got)
	}
}

func (r browserRun) check(t *testing.T, got played) {
	t.Helper()
	if got.Error != "" {
		t.Fatal(got.Error)
	}
	wantShare := func(how string, n *recoveries.Node, want bool) {
		t.Helper()
		if n.TakeShare() != want {
			t.Errorf("%s: the share was sent: %t, want %t: %+v", how, !want, want, got)
		}
	}
	if got.Moved {
		// The page looks only for recoveries of the pinned key, so it warns of an attack, and offers no approval.
		recoveries.CheckKinds(t, got.Approval, "other_service")
	} else {
		recoveries.CheckKinds(t, got.Approval, r.Kinds)
	}
	wantShare("after an approval that answers no doubt", r.approval, r.Stops() == "")

	// A single step stops where that of the command line does.
	recoveries.CheckKinds(t, got.Step, r.StepKinds())
	passes := r.Step == "-"
	wantShare("in a single step", r.step, passes)
	wantShare("with consent", r.consent, !passes && r.Step != "refused")
}

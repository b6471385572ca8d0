//go:build e2e && linux

package main

import (
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
)

const (
	brokerPage = "docs/develop/workloads.md"
	banksKey   = "bank/key/sales"
)

// story types the chapter at a service of three seats. Nodes and workloads are on simulated SEV-SNP machines.
type story struct {
	*consortium
	*shell
	t     *testing.T
	page  string
	steps []harness.Step // those that are left
}

// TestKeysGoOnlyToApprovedWorkloads has the chapter's steps in their order, and between them what a reader cannot type.
func TestKeysGoOnlyToApprovedWorkloads(t *testing.T) {
	t.Parallel()
	s := newStory(t)
	s.follow("admit()")
	s.proxyRefusesOtherCode()
	s.follow("deposit()")
	s.follow("set_lasting_root")
	s.follow("set_workload")
	s.follow("/grants/")
	s.setUpKeepers()
	compute := s.follow("the sum is")
	s.follow("hostData")
	s.replayedEvidenceGetsNothing()
	s.runnerSuppliesCertificates()

	s.await(" ready ", len(s.parties), "keeper status")
	s.noKeyLeavesWithoutFollowers()
	s.cutPower()
	s.restorePower()
	s.awaitSeats()
	s.rootCertifiesTheRecovery()
	s.run(compute) // with the root from before, and without any vote or grant since

	s.follow("remove_workload")
	s.follow("receipt get")
	s.cutPower()
	s.eachKeyHasItsReceipt(s.follow("receipt verify"))
	if len(s.steps) > 0 {
		t.Errorf("the story leaves out %v", s.steps)
	}
}

// newStory puts a real service in the place of the chapter's first step, which starts a sandbox.
func newStory(t *testing.T) *story {
	t.Helper()
	c := newConsortium(t)
	c.synod("app init broker --template key-broker")
	c.found("broker/constitution/workloads.js")
	c.synod("app deploy broker --as member0 --as member1")
	typed := []string{"node broker/workload.mjs", "workload", "127.0.0.1:8000", c.parties[0].address}
	for port := 8101; port <= 8103; port++ {
		typed = append(typed, fmt.Sprint("127.0.0.1:", port), ports.Address(t))
	}
	page := strings.NewReplacer(typed...).Replace(harness.ReadText(t, testkit.Repo(brokerPage)))
	return &story{consortium: c, shell: newShell(t, c.Runner), t: t, page: page, steps: harness.Steps(page)[1:]}
}

// follow runs the chapter's next step, which has a text.
func (s *story) follow(text string) harness.Step {
	s.t.Helper()
	if len(s.steps) == 0 || !strings.Contains(s.steps[0].Commands, text) {
		s.t.Fatalf("the chapter's next step lacks %q: %v", text, s.steps)
	}
	step := s.steps[0]
	s.steps = s.steps[1:]
	began := time.Now()
	s.run(step)
	s.t.Logf("%s has taken %.1f s", text, time.Since(began).Seconds())
	return step
}

func (s *story) workloadAt(p *party) *workload {
	return newWorkload(s.root, s.path("root.pem"), p.url()+"/app", "{}")
}

func (s *story) wantRefusal(err error, text string) {
	s.t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		s.t.Errorf("got the error %v, want %q", err, text)
	}
}

// proxyRefusesOtherCode has an owner whose trust file allows other code than the nodes run.
func (s *story) proxyRefusesOtherCode() {
	other := strings.ReplaceAll(harness.ReadText(s.t, s.path("trust.json")), nodesCode, strings.Repeat("0d", 48))
	testkit.NoError(s.t, os.WriteFile(s.path("other.json"), []byte(other), 0o600))
	out, code := s.TryCombined(s.t, s.path("bin/synod"), strings.Fields("proxy --policy other.json --as bank --state other.state --listen 127.0.0.1:0")...)
	if code != 3 || !strings.Contains(out, nodesCode) {
		s.t.Errorf("the proxy has the exit code %d, want 3 and the nodes' measurement:\n%s", code, out)
	}
}

func (s *story) replayedEvidenceGetsNothing() {
	w := s.workloadAt(s.parties[1])
	evidence := testkit.Must(w.evidence())
	testkit.Must(w.post("attest", evidence, "token"))
	thief := s.workloadAt(s.parties[2])
	_, err := thief.post("attest", evidence, "token")
	s.wantRefusal(err, "was used before")
	evidence["runtime-data"] = testkit.Must(thief.evidence())["runtime-data"]
	_, err = thief.post("attest", evidence, "token")
	s.wantRefusal(err, `the check "report data" has failed`)
}

// runnerSuppliesCertificates types the chapter's commands for a host that gives its guests none.
func (s *story) runnerSuppliesCertificates() {
	w := s.workloadAt(s.parties[0])
	w.bare = true
	_, err := w.fetch(banksKey)
	s.wantRefusal(err, `the check "endorsements" has failed`)
	amd := httptest.NewTLSServer(fakesnp.KeyServer(w.chip))
	defer amd.Close()
	testkit.NoError(s.t, os.WriteFile(s.path("ca.pem"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: amd.Certificate().Raw}), 0o600))
	shown := regexp.MustCompile(`(?m)^    (synod attest endorsements .*)\n    (curl .*)$`).FindStringSubmatch(s.page)
	if shown == nil {
		s.t.Fatal("the chapter fetches no endorsements")
	}
	s.run(harness.Step{Commands: fmt.Sprintf("name=%s runner=%s\nadmit cloud runner $runner\n%s --server %s --server-ca ca.pem\n%s\n",
		filepath.Base(fmt.Sprint(err)), ports.Address(s.t), shown[1], amd.URL, shown[2])})
	got, err := w.fetch(banksKey)
	if err != nil || string(got) != harness.ReadText(s.t, s.path("bank.key")) {
		s.t.Fatalf("got %q, %v, want the bank's key", got, err)
	}
	testkit.NoError(s.t, os.WriteFile(s.path(w.keyDigest()+".received"), nil, 0o600))
}

// noKeyLeavesWithoutFollowers asks the primary with a valid token, before it can know that it is alone.
func (s *story) noKeyLeavesWithoutFollowers() {
	primary := s.primary(s.workloadAt(s.parties[0]).web)
	w := s.workloadAt(primary)
	token := testkit.Must(w.attest())
	for _, p := range s.parties {
		if p != primary {
			s.freeze(p)
		}
	}
	_, err := w.get(token, banksKey)
	// The primary has ordered the release, and cannot commit it. On a slow machine, it has stepped down before the request.
	withheld := regexp.MustCompile(`^status (424: .*TransactionOutcomeUnknown|503: )`)
	got := fmt.Sprint(err)
	if !withheld.MatchString(got) || strings.Contains(got, "ciphertext") {
		s.t.Errorf("got the error %s, want a refusal without the key", got)
	}
}

// rootCertifiesTheRecovery waits until a client that has only the root reaches a service with a new key.
func (s *story) rootCertifiesTheRecovery() {
	web := s.workloadAt(s.parties[0]).web
	for _, p := range s.parties {
		testkit.Retry(s.t, patience, func() error {
			response, err := web.Get(p.url() + "/node/network")
			if err != nil {
				return err
			}
			defer response.Body.Close()
			var network struct {
				Recoveries int `json:"recovery_count"`
			}
			err = json.NewDecoder(response.Body).Decode(&network)
			if err == nil && network.Recoveries == 0 {
				err = errors.New("the service was not recovered")
			}
			return err
		})
	}
}

// eachKeyHasItsReceipt compares what the workloads have got with the claims that the auditor's step has verified.
func (s *story) eachKeyHasItsReceipt(verification harness.Step) {
	files := testkit.Must(filepath.Glob(s.path("*.claim")))
	claims := ""
	for _, file := range files {
		claims += harness.ReadText(s.t, file)
	}
	received := testkit.Must(filepath.Glob(s.path("*.received")))
	if len(received) != 5 {
		s.t.Errorf("workloads have got %d keys, want two for each sum, and one after the endorsements", len(received))
	}
	for _, file := range received {
		key := strings.TrimSuffix(filepath.Base(file), ".received")
		if strings.Count(claims, key) != 1 {
			s.t.Errorf("want one release for the key %s: %s", key, claims)
		}
	}
	changed := strings.Replace(harness.ReadText(s.t, files[0]), `"workload":"sum"`, `"workload":"other"`, 1)
	testkit.NoError(s.t, os.WriteFile(files[0], []byte(changed), 0o600))
	s.run(harness.Step{Commands: "set +e\n(set -e\n" + verification.Commands + ")\necho exit code $?\n", Shown: "exit code 3\n"})
}

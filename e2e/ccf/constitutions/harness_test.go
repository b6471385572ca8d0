//go:build e2e

package constitutions

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/e2e/harness"
	"synod/internal/crypto/identity"
	"synod/internal/lab/launcher"
)

// service is one node under one of CCF's constitutions, with three members who
// hold recovery keys and two who only have marks in their data.
type service struct {
	t       *testing.T
	dir     string
	url     string
	members map[string]*identity.Participant // "v0" to "v2", "operator", "provisioner"
}

// parts are the files of a constitution, in the order in which CCF joins them.
func parts(name string) []string {
	actions, resolve := []string{"default/actions.js"}, name+"/resolve.js"
	if name == "roles" {
		actions, resolve = append(actions, "roles/set_role_definition.js"), "default/resolve.js"
	}
	return append(actions, "default/validate.js", resolve, "default/apply.js")
}

// start starts a node under the constitution and activates its members.
func start(t *testing.T, constitution string) *service {
	t.Helper()
	tree := os.Getenv("CCF_TREE")
	if tree == "" {
		t.Skip("set CCF_TREE to a checkout of CCF, whose samples/constitutions this runs")
	}
	s := &service{t: t, dir: t.TempDir(), members: map[string]*identity.Participant{}}
	var files []string
	for _, part := range parts(constitution) {
		files = append(files, filepath.Join(tree, "samples", "constitutions", part))
	}
	var members []map[string]string
	for name, data := range map[string]string{
		"v0": "", "v1": "", "v2": "", "operator": `{"is_operator":true}`, "provisioner": `{"is_operator_provisioner":true}`,
	} {
		members = append(members, s.newMember(name, data))
	}
	cfg := launcher.NewConfig(map[string]any{"type": "Start", "start": map[string]any{
		"constitution_files": files, "members": members,
		"service_configuration": map[string]any{"recovery_threshold": 1},
	}})
	node := harness.StartNode(t, harness.Bin("synod-node"), s.dir, cfg)
	s.url = node.AwaitRoute(t, "/gov/service/info?api-version=2024-07-01")
	for name := range s.members {
		if _, err := s.member(name).ActivateUnchecked(t.Context()); err != nil {
			t.Fatalf("%s cannot become active: %v", name, err)
		}
	}
	return s
}

func (s *service) write(name, text string) string {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
	return name
}

// newMember makes a member for the configuration: with data and without an
// encryption key, or the other way around.
func (s *service) newMember(name, data string) map[string]string {
	s.t.Helper()
	m, err := identity.NewMember(name, identity.Secp384r1, time.Now())
	if err != nil {
		s.t.Fatal(err)
	}
	s.members[name] = m
	files := map[string]string{"certificate_file": s.write(name+"_cert.pem", m.CertPEM)}
	if data != "" {
		files["data_json_file"] = s.write(name+"_data.json", data)
		return files
	}
	_, key, err := identity.NewEncryptionKey()
	if err != nil {
		s.t.Fatal(err)
	}
	files["encryption_public_key_file"] = s.write(name+"_enc_pubk.pem", key)
	return files
}

func (s *service) certificate() string {
	s.t.Helper()
	return harness.ReadText(s.t, filepath.Join(s.dir, launcher.CertificateFile))
}

func (s *service) dial() *client.Client {
	s.t.Helper()
	c, err := client.Dial(s.url, client.WithServiceCertificate([]byte(s.certificate())))
	if err != nil {
		s.t.Fatal(err)
	}
	return c
}

func (s *service) member(name string) *client.Member {
	s.t.Helper()
	m := s.members[name]
	signer, err := client.NewKeySigner([]byte(m.CertPEM), []byte(m.KeyPEM))
	if err != nil {
		s.t.Fatal(err)
	}
	return client.NewMember(s.dial(), signer)
}

// action is one action of a proposal.
func action(name string, args map[string]any) client.Action {
	return client.Action{Name: name, Args: args}
}

// propose returns the proposal and what has become of it at once: its state, or
// the error's status and message.
func (s *service) propose(by string, actions ...client.Action) (id, outcome string) {
	s.t.Helper()
	body, err := client.ProposalBody(actions...)
	if err != nil {
		s.t.Fatal(err)
	}
	p, err := s.member(by).Propose(s.t.Context(), body)
	return result(s.t, p, err)
}

func result(t *testing.T, p *client.Proposal, err error) (id, outcome string) {
	t.Helper()
	var refused *synod.Error
	switch {
	case errors.As(err, &refused):
		return "", fmt.Sprintf("%d %s", refused.Status, refused.Message)
	case err != nil:
		t.Fatal(err)
	}
	return p.ID, string(p.State)
}

// expect proposes, then has members vote one after the other, and compares
// what has become of it each time: want has an outcome for the proposal and for
// each ballot. A ballot is "name" for, or "!name" against.
func (s *service) expect(what, by string, a client.Action, ballots []string, want ...string) {
	s.t.Helper()
	id, got := s.propose(by, a)
	if !strings.HasPrefix(got, want[0]) {
		s.t.Fatalf("%s: proposed by %s: %s, want %s", what, by, got, want[0])
	}
	for i, ballot := range ballots {
		name, against := strings.CutPrefix(ballot, "!")
		text := client.BallotFor
		if against {
			text = "export function vote(proposal, proposerId) { return false; }"
		}
		p, err := s.member(name).Vote(s.t.Context(), id, text)
		if _, got := result(s.t, p, err); !strings.HasPrefix(got, want[i+1]) { //nolint:gosec // a wrong index fails the test
			s.t.Fatalf("%s: ballot %s: %s, want %s", what, ballot, got, want[i+1]) //nolint:gosec // a wrong index fails the test
		}
	}
}

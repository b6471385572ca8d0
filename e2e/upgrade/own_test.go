//go:build e2e

package upgrade

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/base/oldest"
	"synod/internal/lab/launcher"
	"synod/internal/lab/testkit/tier"
)

// ownService is a service of the logging sample on three nodes, with three members and a user.
type ownService struct {
	t       *testing.T
	parties harness.Runner
	nodes   []*harness.Node
	url     string // of the first node
}

var allMembers = []string{"--as", "member0", "--as", "member1", "--as", "member2"}

// foundOwnService opens a service with the binaries of a release.
func foundOwnService(t *testing.T, bin string) *ownService {
	s := &ownService{t: t, parties: newParties(t)}
	synod := func(args ...string) { s.parties.Run(t, filepath.Join(bin, "synod"), args...) }
	var members []map[string]any
	for _, name := range []string{"member0", "member1", "member2"} {
		synod("member", "keygen", "--name", name, "--enc-key")
		members = append(members, launcher.MemberConfig(s.path(name)))
	}
	synod("user", "keygen", "--name", "user0")
	var constitution []string
	for _, name := range []string{"actions.js", "validate.js", "resolve.js", "apply.js"} {
		constitution = append(constitution, filepath.Join(filepath.Dir(bin), "constitutions/default", name))
	}
	first := launcher.NewConfig(launcher.StartCommand("", members...))
	first.Set("command.start.constitution_files", constitution)
	first.Set("command.start.service_configuration.recovery_threshold", 2)
	first.Set("command.service_certificate_file", s.path("service_cert.pem"))
	s.nodes = []*harness.Node{harness.StartNode(t, filepath.Join(bin, "logging"), t.TempDir(), first)}
	s.url = s.nodes[0].AwaitRoute(t, "/node/ready/gov")
	for range 2 {
		node := s.join(bin, s.url)
		node.AwaitRoute(t, "/node/ready/gov")
		s.nodes = append(s.nodes, node)
	}
	synod(s.asMembers("member", "activate")...)
	synod(s.asMembers("user", "add", "user0_cert.pem")...)
	synod(s.asMembers("proposal", "create", "--vote", "--action", "transition_service_to_open", "--arg", "next_service_identity=@service_cert.pem")...)
	s.nodes[0].AwaitRoute(t, "/node/ready/app")
	return s
}

func (s *ownService) path(name string) string { return filepath.Join(s.parties.Dir, name) }

func (s *ownService) asMembers(args ...string) []string {
	return slices.Concat(args, allMembers, []string{"--url", s.url, "--service-cert", "service_cert.pem"})
}

// join starts a node of a release, which asks the node at a URL to join.
func (s *ownService) join(bin, url string) *harness.Node {
	command := launcher.JoinCommand(strings.TrimPrefix(url, "https://"), s.path("service_cert.pem"))
	cfg := launcher.NewConfig(command)
	cfg.Set("ledger.fetch_missing_files", true)
	return harness.StartNode(s.t, filepath.Join(bin, "logging"), s.t.TempDir(), cfg)
}

// requireRefusal demands that a node ends by itself, with a text.
func requireRefusal(t *testing.T, node *harness.Node, text string) {
	t.Helper()
	code := node.AwaitExit(t)
	output := node.Stdout(t) + node.Stderr(t)
	if code == 0 || !strings.Contains(output, text) {
		t.Errorf("got the exit code %d, want a failure with %q:\n%s", code, text, output)
	}
}

func TestOwnNodesThatAreTooOldAreRefusedAndThenRecover(t *testing.T) {
	tier.Search(t, "make upgrade")
	refused := harness.RefusedRelease(t)
	s := foundOwnService(t, refused)
	write := func(id int) {
		curl(t, s.parties, "user0", s.url+"/app/log/private", "--data", fmt.Sprintf(`{"id": %d, "msg": "record %[1]d"}`, id))
	}
	write(1)
	before := changesIn(t, filepath.Join(s.nodes[0].Dir, "ledger"))

	newcomer := s.join(present, s.url)
	requireRefusal(t, newcomer, oldest.Advice)
	_, err := os.Stat(filepath.Join(newcomer.Dir, "ledger"))
	if !os.IsNotExist(err) {
		t.Errorf("the refused node's ledger: got %v, want none", err)
	}
	s.parties.Run(t, harness.Bin("synod"), "user", "keygen", "--name", "user1")
	requireFailure(t, s.parties, oldest.Advice, s.asMembers("user", "add", "user1_cert.pem")...)
	after := changesIn(t, filepath.Join(s.nodes[0].Dir, "ledger"))
	if !slices.Equal(before, after) {
		t.Errorf("the ledger had the transactions %s, and now has %s", before, after)
	}
	write(2)

	for _, node := range s.nodes {
		node.Kill()
	}
	user := recoverOwnNodes(t, s.parties, s.nodes[0].Dir)
	requireRecord(t, user, "private", 1, "record 1")
	requireRecord(t, user, "private", 2, "record 2")
	requireRefusal(t, s.join(refused, user.URL()), "The node is older than Synod "+oldest.Release)
}

// curl sends a request as a party, and waits for the commit. The present client would refuse to write to old nodes.
func curl(t *testing.T, parties harness.Runner, party, url string, flags ...string) string {
	t.Helper()
	return parties.Run(t, "curl", append(flags, "-sSf", "--cacert", "service_cert.pem", "--cert", party+"_cert.pem", "--key", party+"_privk.pem",
		"-H", "content-type: application/json", "-H", "x-synod-wait: committed", url)...)
}

// requireFailure demands that a command of the present synod fails with a text.
func requireFailure(t *testing.T, parties harness.Runner, text string, args ...string) {
	t.Helper()
	output, code := parties.TryCombined(t, harness.Bin("synod"), args...)
	if code == 0 || !strings.Contains(output, text) {
		t.Errorf("synod %s: got the exit code %d, want a failure with %q:\n%s", strings.Join(args, " "), code, text, output)
	}
}

// changesIn returns the IDs of a ledger's transactions, except for signatures.
func changesIn(t *testing.T, ledger string) (ids []string) {
	t.Helper()
	for _, entry := range harness.Transactions(t, ledger) {
		ids = append(ids, entry.ID.String())
	}
	return ids
}

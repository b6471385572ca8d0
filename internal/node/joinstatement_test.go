package node_test

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"synod/app"
	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/tables"
)

// statedPolicy is the security policy that the files of testdata/statements are about.
const statedPolicy = "next policy"

//go:embed testdata/statements/*.cose
var statements embed.FS

// registry is an application that registers statements.
func registry() *app.App {
	a := logapp.New()
	a.Post("/register", func(c *app.Context) error {
		c.Tx().Put("public:statements", []byte("last"), c.Request.Body)
		c.Claim(sha256.Sum256(c.Request.Body))
		return nil
	}, app.NoAuth)
	return a
}

// register returns a signed statement, and the service's receipt for it.
func (s *service) register(name string) (signed, receipt []byte) {
	s.t.Helper()
	signed, err := statements.ReadFile("testdata/statements/" + name + ".cose")
	if err != nil {
		s.t.Fatal(err)
	}
	const header = "x-ms-ccf-transaction-id"
	id := s.request(s.nodes[0], "POST", "/app/register", string(signed)).header.Get(header)
	s.poll("a receipt", func() error {
		a := s.request(s.nodes[0], "GET", "/app/log/public/cose_receipt", "", header, id)
		if receipt = []byte(a.body); a.status != 200 {
			return errors.New(a.body)
		}
		return nil
	})
	return signed, receipt
}

// transparent replaces the empty unprotected header of a statement by {396: [receipt]}.
func transparent(signed, receipt []byte) []byte {
	at := len(signed) - (2 + 64) - (2 + 32) - 1                                                                                                        // before the payload and the signature
	return slices.Concat(signed[:at], []byte{0xa1, 0x19, 0x01, 0x8c, 0x81, 0x59, byte(len(receipt) >> 8), byte(len(receipt))}, receipt, signed[at+1:]) //nolint:gosec // a test's numbers are small
}

func nodeJoinPolicy(body string) client.Action {
	return client.Action{Name: "set_node_join_policy", Args: object{"policy": "export function apply([{phdr, receipts: [r]}]) {" + body + "}"}}
}

func fromVersion(svn int) client.Action {
	return nodeJoinPolicy(fmt.Sprintf(`if (!(phdr.cwt.svn >= %d)) return "version " + phdr.cwt.svn + " is too old";
		return phdr.alg === -7 && phdr.cty === "application/octet-stream" && phdr.x5chain[1].startsWith("-----BEGIN") &&
			phdr.cwt.iss.endsWith(":CN:releases") && phdr.cwt.sub === "synod" && phdr.cwt.iat === 1750000000 &&
			r.alg === -35 && r.vds === 2 && r.kid.length === 64 && r.cwt.iat > 0 && r.ccf.txid.includes(".") &&
			r.leaves[0].commit_evidence.startsWith("ce:")`, svn))
}

func TestNodeJoinPolicy(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newServiceOn(t, identity.Secp384r1) // the policy wants a receipt with ES384
	s.on(guest(t, build('a'), securityPolicy, presentTCB))
	first := s.run(registry(), s.path("node0"), s.configuration("node0", s.startCommand()))
	s.Node = first.Node
	s.open()
	s.ready(first)
	signed, receipt := s.register("good")
	good, next := transparent(signed, receipt), guest(t, build('a'), statedPolicy, presentTCB)
	a := newApplicant(t)
	ask := func(g *fakesnp.Guest, statement []byte, status int, says string) {
		t.Helper()
		if g != nil {
			a.proving(t, g)
		}
		a.body["code_transparent_statement"] = statement
		if got := s.apply(first, a); got.status != status || !strings.Contains(got.body, says) {
			t.Errorf("%d %s\nwant %d %s", got.status, got.body, status, says)
		}
	}
	a.evidence(func(e object) {
		e["host_data"] = fmt.Sprintf("%x", sha256.Sum256([]byte(statedPolicy)))
		s.pass(client.Action{Name: "add_virtual_measurement", Args: object{"measurement": e["measurement"]}})
	})
	ask(nil, good, 401, "has no node join policy")
	s.pass(fromVersion(7))
	ask(nil, good, 401, "the node is virtual")
	ask(next, []byte{}, 401, "Quote host data is not authorised")
	ask(next, signed, 401, "0 receipts")
	ask(next, good[:100], 401, "malformed")
	beside := bytes.Replace(good, []byte("\xa1\x19\x01\x8c\x81"), []byte("\xa2\x19\x01\x8a\x41x\x19\x01\x8c\x81"), 1)
	ask(next, beside, 401, "header 394 is not a list of receipts")
	ask(guest(t, build('a'), "a third policy", presentTCB), good, 401, "the transparent statement is about")
	ask(guest(t, build('b'), statedPolicy, presentTCB), good, 401, "known enclave measurement")
	changed := slices.Clone(receipt)
	changed[len(changed)-1]++
	ask(next, transparent(signed, changed), 401, "receipt 1")
	for name, says := range map[string]string{
		"other_key": "Signature verification failed", "other_issuer": "fingerprint", "late": "was not valid", "text_version": "not an integer",
	} {
		other, itsReceipt := s.register(name)
		ask(next, transparent(other, itsReceipt), 401, says)
		ask(next, transparent(signed, itsReceipt), 401, "claims")
	}
	for body, says := range map[string]string{"return 1": "instead of true", "": "instead of true", `return "true"`: "says: true", "throw 1": "failed", "(": "failed"} {
		s.pass(nodeJoinPolicy(body))
		ask(next, good, 401, says)
	}

	// The policy changes while a node waits.
	s.pass(fromVersion(7))
	ask(next, good, 200, "Pending")
	s.pass(fromVersion(8))
	waiting := identity.NodeIDOf(&a.key.PublicKey)
	if _, err := s.propose(trustAction(waiting)); err == nil || !strings.Contains(err.Error(), "no longer allows") {
		t.Errorf("trusted under a later policy: %v", err)
	}
	ask(next, good, 401, "version 7 is too old")
	s.pass(removeAction(waiting), fromVersion(7))

	s.write("statement.cose", string(good))
	s.on(next)
	r := s.join(func(cfg object) {
		set(cfg, s.path("statement.cose"), "command", "join", "host_data_transparent_statement_path")
	})
	s.status(s.nodeID(r), tables.NodePending)
	s.pass(fromVersion(6))
	s.poll("trust under the new policy", func() error {
		_, err := s.propose(trustAction(s.nodeID(r)))
		return err
	})
	s.ready(r)
	if s.joinPolicy().NodeJoinPolicy == "" {
		t.Error("clients cannot see the node join policy")
	}
	s.pass(client.Action{Name: "remove_node_join_policy"})
	s.logs(r, "The join policy no longer allows")
	s.auditPasses(first)
}

// A receipt stays valid when the service gets a new identity.
func TestStatementFromBeforeRecovery(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := setup{app: registry(), onP384: true}.start(t) // the policy wants a receipt with ES384
	s.open()
	a := newApplicant(t)
	a.evidence(func(e object) { e["host_data"] = fmt.Sprintf("%x", sha256.Sum256([]byte(statedPolicy))) })
	a.body["code_transparent_statement"] = transparent(s.register("good"))
	s.pass(fromVersion(7))
	s.allCommitted()
	next := s.recover(false)
	next.reopen()
	if got := next.apply(next.nodes[0], a); got.status != 200 {
		t.Errorf("got %d %s, want 200", got.status, got.body)
	}
}

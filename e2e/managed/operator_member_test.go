//go:build e2e

package managed

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/constitutions"
	"synod/e2e/harness"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/release"
)

// operatorMember returns the keys of the server's operator member.
func (w *world) operatorMember() member {
	w.t.Helper()
	cert, certErr := os.ReadFile(filepath.Join(w.dir, "operator", "cert.pem"))
	key, keyErr := os.ReadFile(filepath.Join(w.dir, "operator", "key.pem"))
	testkit.NoError(w.t, errors.Join(certErr, keyErr))
	return member{Participant: &identity.Participant{CertPEM: string(cert), KeyPEM: string(key)}}
}

// runAs runs the command synod for a member of a network. It must succeed.
func (w *world) runAs(n model.Network, m member, args ...string) string {
	w.t.Helper()
	dir := w.t.TempDir()
	files := map[string]string{"m_cert.pem": m.CertPEM, "m_privk.pem": m.KeyPEM, "service.pem": n.Status.ServiceCertificate}
	for _, previous := range n.Status.PreviousIdentities {
		files["previous.pem"] = previous.Certificate
	}
	for name, text := range files {
		testkit.NoError(w.t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	args = append(args, "--as", "m", "--url", n.Status.AppURI, "--service-cert", "service.pem")
	runner := harness.Runner{Dir: dir, Env: append(os.Environ(), "XDG_STATE_HOME="+dir)}
	out, code := runner.TryCombined(w.t, harness.Bin("synod"), args...)
	if code != 0 {
		w.t.Fatalf("%s: exit code %d: %s", args, code, out)
	}
	return out
}

// awaitNotice waits until a network has a condition whose message contains a text, and which leaves it
// healthy. With "", it waits until the condition is gone.
func (w *world) awaitNotice(id model.NetworkID, kind, text string) {
	w.t.Helper()
	var got model.Condition
	w.eventually(time.Minute, kind+" with "+text, func() bool {
		n, err := w.store.Network(w.t.Context(), id)
		testkit.NoError(w.t, err)
		got = n.Condition(kind)
		if text == "" {
			return got.Message == ""
		}
		return strings.Contains(got.Message, text) && got.Severity == model.SeverityInfo
	}, func() any { return got })
}

func (u *user) isRefused(method, path, body string) {
	u.t.Helper()
	if got, err := u.do(method, path, body); err == nil || !strings.Contains(err.Error(), "status 401") {
		u.t.Errorf("%s %s: got %s, %v, want 401", method, path, got, err)
	}
}

// hideOperator takes a network of an earlier release through the proposal that hides its operator.
func (w *world) hideOperator(n model.Network, m member) {
	w.t.Helper()
	operator := w.userAt(n, w.operatorMember())
	w.awaitNotice(n.ID, model.ConditionOperatorInApplications, "synod member hide-operator")
	operator.must("GET", "/app/account/alice", "")
	w.runAs(n, m, "member", "activate")
	w.runAs(n, m, "member", "hide-operator")
	operator.isRefused("GET", "/app/account/alice", "")
	w.awaitNotice(n.ID, model.ConditionOperatorInApplications, "")
}

func TestOperatorCannotCallTheApplication(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	u := w.newBank(1)
	before := u.must("GET", "/app/account/alice", "")
	operator := w.user("net1", w.operatorMember())
	operator.isRefused("GET", "/app/account/alice", "")
	operator.isRefused("POST", "/app/deposit/alice", `{"value":1}`)
	operator.must("GET", "/node/requests", "") // only for members
	if got := u.must("GET", "/app/account/alice", ""); got != before {
		t.Errorf("got %s, want %s", got, before)
	}
	w.awaitNotice(id("net1"), model.ConditionOperatorInApplications, "")
	w.awaitNotice(id("net1"), model.ConditionSuccessionMissing, "")
	status := w.runAs(w.network("net1"), u.member, "status")
	if strings.Contains(status, "pgrade steps") {
		t.Errorf("got %s, want nothing about an upgrade", status)
	}
}

// The ledger opens only when the third founder is active, because it alone has an encryption key.
func TestVoteBeforeTheOpeningOutlastsTheSetup(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	founders, unwanted := []member{newMember(t, false), newMember(t, false), newMember(t, true)}, newMember(t, false)
	d := desired(1, founders...)
	withLedger := release.Release{Name: "ledger", Path: harness.Bin("synod-node"), Ledger: &release.Release{Path: harness.Bin("synod-ledger")}}
	_, err := w.releases.AddBinaries(withLedger, "")
	testkit.NoError(t, err)
	d.Kind, d.AppSourceURI, d.Release = model.KindLedger, model.AppCustom, withLedger.Name
	for _, m := range []member{founders[0], unwanted} {
		d.Ledger.CertUsers = append(d.Ledger.CertUsers, model.CertUser{Cert: m.CertPEM, Role: model.LedgerAdministrator})
	}
	w.succeed(put(t, w.store, "net1", model.KindCreate, d), time.Minute)
	c := w.client("net1")
	w.user("net1", founders[0]).activate()
	removal, err := client.ProposalBody(client.Action{Name: "set_ledger_user", Args: map[string]any{"cert": unwanted.CertPEM, "roles": []string{}}})
	testkit.NoError(t, err)
	p, err := client.NewMember(c, founders[0].signer(t)).Propose(t.Context(), removal)
	testkit.NoError(t, err)
	for i, m := range founders[:2] {
		w.user("net1", m).activate()
		p, err = client.NewMember(c, m.signer(t)).Vote(t.Context(), p.ID, client.BallotFor)
		testkit.NoError(t, err)
		if (p.State == client.ProposalAccepted) != (i == 1) {
			t.Fatalf("with %d of 3 founders: got %s", i+1, p.State)
		}
	}
	// The service must also open under rules that have no setup.
	rules := constitutions.Managed(constitutions.LedgerActions())
	w.vote(c, client.Action{Name: "set_constitution", Args: map[string]any{"constitution": rules}}, founders[:2]...)
	w.user("net1", founders[2]).activate()
	const path = "/app/ledger?api-version=2022-05-13"
	administrator := w.user("net1", founders[0])
	w.eventually(time.Minute, "the ledger serves", func() bool {
		_, err = administrator.do("GET", path, "")
		return err == nil
	}, func() any { return err })
	w.user("net1", unwanted).isRefused("GET", path, "")
}

// The member has no encryption key, so the operator recovers alone.
func TestRecoveryByTheOperatorLacksASuccessionUntilMembersSign(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := w.newBank(1).member
	restart := func() {
		for _, state := range []string{model.RunningPaused, model.RunningActive} {
			w.succeed(w.change("net1", model.KindUpdate, func(d *model.Desired) { d.RunningState = state }), time.Minute)
		}
		w.awaitNotice(id("net1"), model.ConditionSuccessionMissing, string(m.signer(t).ID()))
	}
	restart()
	w.user("net1", w.operatorMember()).isRefused("GET", "/app/account/alice", "")
	w.runAs(w.network("net1"), m, "trust", "sign", "--previous-identity", "previous.pem")
	w.awaitNotice(id("net1"), model.ConditionSuccessionMissing, "")

	// A member who joins later owes no signature. The second change shows when the server has seen the first.
	c, operator := w.client("net1"), w.operatorMember().signer(t).ID()
	w.vote(c, client.Action{Name: "set_member", Args: map[string]any{"cert": newMember(t, false).CertPEM}}, m)
	visible := map[string]bool{"is_operator": true, "hidden_from_applications": false}
	w.vote(c, client.Action{Name: "set_member_data", Args: map[string]any{"member_id": operator, "member_data": visible}}, m)
	w.awaitNotice(id("net1"), model.ConditionOperatorInApplications, "hide-operator")
	w.awaitNotice(id("net1"), model.ConditionSuccessionMissing, "")

	restart() // the next key needs its own
}

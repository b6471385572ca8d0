package cli

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/consortium/majority"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/member/state"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

// forger stands between a member's review and a real recovering node. It changes the node's founding statement and rows, as
// a host can that has broken into the node, or that has given the node a forged ledger.
type forger struct {
	apart
	guest  *fakesnp.Guest
	change func(*founding.Statement, *founding.Answer)
}

// forge starts a recovery of the ledger in from, in the directory R.
func (s apart) forge(from string, chipNumber, code byte, change func(*founding.Statement, *founding.Answer)) *forger {
	chip := testkit.Must(s.root.NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}, ID: [64]byte{63: chipNumber}}))
	guest := testkit.Must(fakesnp.New(s.root, chip, simulated.Guest{Measurement: [48]byte{code}}, "package policy\n", s.t.TempDir()))
	s.stop()
	s.recoverOn(from, "R", guest.Machine())
	return &forger{s, guest, change}
}

func (f *forger) respond(path string, body []byte) []byte {
	if !strings.HasPrefix(path, "/node/founding") {
		return body
	}
	var answer founding.Answer
	f.must(json.Unmarshal(body, &answer))
	statement := testkit.Must(founding.Parse(answer.Current.Statement))
	f.change(statement, &answer)
	answer.Current.Statement = testkit.Must(json.Marshal(statement))
	var data [64]byte
	*(*[32]byte)(data[:]) = founding.ReportData(answer.Current.Statement)
	answer.Current.Evidence.Quote = testkit.Must(f.guest.Report(data))
	return testkit.Must(json.Marshal(answer))
}

// stopsWith runs the review of synod recovery approve, with a member's saved state and no flag.
func (f *forger) stopsWith(who, text string) {
	f.t.Helper()
	cert := testkit.Must(os.ReadFile("R/cert.pem"))
	cl := testkit.Must(client.Dial(f.urls[0], client.WithServiceCertificate(cert), client.WithoutProxy()))
	defer cl.Close()
	node := &evidence.Gatherer{Responses: map[string]evidence.Response{}}
	node.Fetch = func(path string) {
		response, err := cl.Do(f.t.Context(), client.Request{Method: http.MethodGet, Path: path})
		if response == nil {
			f.t.Fatal("cannot set up: ", err)
		}
		node.Responses[path] = evidence.Response{Status: response.Status, Body: f.respond(path, response.Body)}
	}
	dir := state.In("home-" + who)
	_, err := signing.Review(node, signing.Input{
		Service: string(cert), Address: f.urls[0], Member: string(testkit.Must(os.ReadFile(who + "_cert.pem"))),
		Records: testkit.Must(dir.RecordsText(testkit.Must(trusted.FirstFingerprint(who + "_cert.pem")))),
		Policy:  testkit.Must(command.ReadPolicy(&command.Env{}, "trust.json")),
	}, signing.Recovery{State: dir.ForReview(), Roots: f.root})
	if !errors.As(err, new(*signing.Error)) || !strings.Contains(err.Error(), text) {
		f.t.Errorf("%s: got %v, want %q", who, err, text)
	}
}

// The members try out a further chip in a copy, and lift its ban there. The host has broken that chip, and calls the copy
// an ancestor of the original.
func TestCopyLiftsNoBanOfTheOriginal(t *testing.T) {
	s := newApart(t)
	s.pass(chips(1))
	s.allLook()
	s.backUp("A", "backup")
	s.recoverOn("backup", "copy", s.onChip(1))
	opened, _ := s.approveBy("--copy", "m0", "m1")
	if !opened {
		t.Fatal("cannot set up: the copy is not open")
	}
	s.env["XDG_STATE_HOME"] = "home-m0"
	id := s.run(0, "proposal create --vote --as m0 --action "+chips(1, 2), `(?s)synod recovery lift `+chip(2)+`.*proposal ([0-9a-f]{64})`)[1]
	s.run(0, "recovery lift "+chip(2), "lifted")
	s.env["XDG_STATE_HOME"] = "home-m1"
	s.run(0, "proposal vote --as m1 "+id, "Accepted")
	s.env["XDG_STATE_HOME"] = "state"

	original, rehearsal := testkit.Must(trusted.FirstFingerprint("A/cert.pem")), testkit.Must(trusted.FirstFingerprint("copy/cert.pem"))
	f := s.forge("copy", 2, 'a', func(statement *founding.Statement, answer *founding.Answer) {
		statement.Previous.ServiceKey = original
		answer.Earlier = []*tables.Founding{{Statement: testkit.Must(json.Marshal(founding.Statement{
			Version: founding.Version, Kind: founding.Recovery, ServiceKey: original,
			Previous: &founding.Previous{ServiceKey: rehearsal, Last: synod.TxID{View: 2, SeqNo: 2}},
		}))}}
	})
	for _, m := range []string{"m0", "m1", "m2"} {
		f.stopsWith(m, isBanned)
	}
}

// A host that poses as the service can show a second release with the same code, so that the withdrawal seems to ban nothing.
func TestWithdrawalThatTheServiceEmptiesIsADoubt(t *testing.T) {
	s := newApart(t)
	s.pass(approveFaulty)
	s.writeTrustFile("both.json")
	s.allLook()
	s.pass(strings.Replace(approveFaulty, "release=faulty", "release=twin", 1))
	id := s.propose("m2", "withdraw_release --arg release=faulty")
	f := s.forge("A", 1, 'b', func(*founding.Statement, *founding.Answer) {})
	f.stopsWith("m2", "you have voted to ban the code that proposal "+id[:12]+" withdraws")
}

// The host drops the request with which a vote looks up the code of a release, and has broken into that code.
func TestWithdrawalBindsDespiteAFailedRequest(t *testing.T) {
	s := newApart(t)
	s.pass(approveFaulty)
	s.writeTrustFile("both.json")
	s.allLook()
	id := s.run(0, "proposal create --as m1 --action withdraw_release --arg release=faulty", `[0-9a-f]{64}`)[0]
	dropping := httptest.NewServer(http.NotFoundHandler())
	defer dropping.Close()
	cut := testkit.Must(client.Dial("https://"+dropping.Listener.Addr().String(), client.WithServiceCertificate(testkit.Must(os.ReadFile("A/cert.pem"))), client.WithoutProxy()))
	defer cut.Close()
	s.must(os.RemoveAll("home-m2/synod/rows"))
	for _, m := range []string{"m0", "m2"} {
		s.must(state.In("home-"+m).SaveVote(t.Context(), cut, id, []byte(`{"actions":[{"name":"withdraw_release","args":{"release":"faulty"}}]}`)))
	}
	f := s.forge("A", 1, 'b', func(*founding.Statement, *founding.Answer) {})
	f.stopsWith("m0", isBanned)
	f.stopsWith("m2", "you have voted to ban the code that proposal "+id[:12]+" withdraws")
}

// Two of three have voted for a user, and then for its removal. The forger has these true ballots, and keeps the user.
func TestForgedUserIsNamedToEachMember(t *testing.T) {
	s := newApart(t)
	s.allLook()
	s.run(0, "user keygen --curve secp256r1 --name u", "")
	s.decide("m1", s.propose("m0", "set_user --arg cert=@u_cert.pem"))
	s.decide("m1", s.propose("m0", "remove_user --arg user_id="+s.idOf("u")))
	user := founding.Row{Table: tables.UserCerts, Key: []byte(s.idOf("u")), Value: testkit.Must(os.ReadFile("u_cert.pem"))}
	rows := majority.Rows{}
	rows.Add(founding.GroupUsers, []founding.Row{user})
	shown := []founding.Row{user}
	f := s.forge("A", 1, 'a', func(statement *founding.Statement, answer *founding.Answer) {
		statement.Tables.Users = rows.Digest(founding.GroupUsers)
		answer.Rows = shown
	})
	f.stopsWith("m0", "you have voted for proposal")
	for _, m := range []string{"m1", "m2"} {
		f.stopsWith(m, `the users have changed: the user "`+s.idOf("u")+`" is added`)
	}
	shown = []founding.Row{{Table: tables.Users, Key: []byte("harmless"), Value: []byte("{}")}}
	f.stopsWith("m2", "the users have changed. The node or this device lacks the rows")
}

// Whoever has a former node's keys can pose as the open service, with a join policy and digests that no ballots explain.
// Here the real service shows these, after the member's record of the ballots is gone.
func TestOpenServicesWordAllowsNoMachine(t *testing.T) {
	s := newApart(t)
	s.pass(chips(1))
	s.forgetAllChips()
	s.allLook()
	s.pass(chips(1, 2))
	s.must(os.RemoveAll("home-m2/synod/visits"))
	s.allLook()
	s.stop()
	s.recoverOn("A", "B", s.onChip(2))
	out, _ := s.on("m2", approveOnce+"--as m2")
	if !regexp.MustCompile(`(?s)more than you have allowed: the chip "` + chip(2) + `".*` + neverAllowed).MatchString(out) {
		t.Errorf("got %s, want a question that names the chip", out)
	}
	s.opensUnasked("m0", "m1")
}

package founding

import (
	"encoding/hex"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/testkit"
	"synod/internal/store/secrets"
	"synod/internal/store/sharekey"
	"synod/internal/store/tables"
)

func TestLedgerMustContainTheAnchor(t *testing.T) {
	// View 2 has the entries 1 to 19, view 3 none, view 4 those from 20.
	ledger := Previous{Last: synod.TxID{View: 4, SeqNo: 30}, ViewStarts: []synod.SeqNo{1, 1, 20, 20}, Statements: []string{"first"}}
	for _, c := range []struct {
		committed, statement string
		since                synod.SeqNo
		lost                 uint64
	}{
		{"2.19", "first", 1, 0},
		{"4.20", "first", 1, 0},
		{"4.30", "", 0, 0},
		{"4.37", "first", 1, 7},
		{"2.20", "first", 1, 1},
		{"2.40", "first", 1, 21},
		{"3.25", "first", 1, 25}, // without the views, nothing shows where these three branch off
		{"5.25", "first", 1, 25},
		{"4.19", "first", 1, 19},
		{"4.28", "of another resume", 20, 9},
	} {
		var got uint64
		if loss := ledger.Lacks(&Anchor{Committed: testkit.Must(synod.ParseTxID(c.committed)), Statement: c.statement, Since: c.since}); loss != nil {
			got = loss.Lost
		}
		if got != c.lost {
			t.Errorf("anchor %s with statement %q: got %d lost transactions, want %d", c.committed, c.statement, got, c.lost)
		}
	}
}

// recovery is what a node says, and what a member expects.
type recovery struct {
	Statement
	want    Expected
	guest   simulated.Guest
	virtual bool
	data    func(digest [32]byte) [64]byte
	shown   func(*tables.Founding) *tables.Founding
}

func TestMarkedShareGoesOnlyToTheExpectedRecovery(t *testing.T) {
	root := testkit.Must(simulated.NewRoot())
	chip := testkit.Must(root.NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}, ID: [64]byte{1}}))
	key := testkit.Must(sharekey.Key([32]byte{1}))
	share := testkit.Must(secrets.NewWrappingKeyOn(true, "", 2, 3)).Shares[0]
	zeros := hex.EncodeToString(make([]byte, 32))
	policy := &attest.Policy{
		SNP: attest.SNPPolicy{
			HostData: map[string]string{zeros: ""}, Measurements: []string{hex.EncodeToString(make([]byte, 48))},
			TCBVersions: map[string]snp.MinimumTCB{"00a00f11": testkit.Must(snp.ParseMinimumTCB("00a00f11", "db18000000000004"))},
		},
		Virtual: attest.CodePolicy{HostData: []string{zeros}, Measurements: []string{attest.VirtualMeasurement}},
	}
	for _, c := range []struct {
		name, refusal string
		change        func(*recovery)
	}{
		{"as expected", "", func(*recovery) {}},
		{"no policy", "names no code", func(r *recovery) { r.want.Verifier.Policy = nil }},
		{"no statement", "no founding statement", func(r *recovery) { r.shown = func(*tables.Founding) *tables.Founding { return nil } }},
		{"other code", "measurement", func(r *recovery) { r.guest.Measurement[0] = 1 }},
		{"virtual, though the policy allows it", "is virtual", func(r *recovery) { r.virtual = true }},
		{"a changed statement", "other report data", func(r *recovery) {
			r.shown = func(f *tables.Founding) *tables.Founding { f.Statement = append(f.Statement, ' '); return f }
		}},
		{"the digest as a nonce", "other report data", func(r *recovery) {
			r.data = func(d [32]byte) [64]byte { return [64]byte(append(make([]byte, 32), d[:]...)) }
		}},
		{"a later format", "version 2", func(r *recovery) { r.Version = 2 }},
		{"a start", "new service", func(r *recovery) { r.Previous = nil }},
		{"a resume", "not of a recovery", func(r *recovery) { r.Kind, r.ServiceKey, r.want.Service = Resume, "old", "old" }},
		{"another service", "service's certificate", func(r *recovery) { r.ServiceKey = "other" }},
		{"another ledger", "previous identity", func(r *recovery) { r.Previous.ServiceKey = "other" }},
		{"any node may join", "other code join", func(r *recovery) { r.TwinsOnly = false }},
		{"another constitution", "constitution", func(r *recovery) { r.Tables.Constitution = "other" }},
	} {
		last := synod.TxID{View: 2, SeqNo: 10}
		r := recovery{
			Statement: Statement{
				Version: Version, Kind: Recovery, ServiceKey: "new", ShareKey: key.PublicKey().Bytes(), TwinsOnly: true,
				Previous: &Previous{ServiceKey: "old", Last: last, ViewStarts: []synod.SeqNo{1, 1}}, Tables: Digests{Constitution: "ours"},
			},
			want: Expected{
				Verifier: attest.Verifier{Policy: policy, SNP: snp.Verifier{Roots: root}},
				Service:  "new", Previous: []string{"old"}, Constitutions: []string{"ours"},
			},
			data:  func(d [32]byte) [64]byte { return [64]byte(append(d[:], make([]byte, 32)...)) },
			shown: func(f *tables.Founding) *tables.Founding { return f },
		}
		c.change(&r)
		text := testkit.Must(json.Marshal(r.Statement))
		e := tables.QuoteInfo{Format: string(attest.FormatSNP), Quote: testkit.Must(chip.Report(r.guest, r.data(ReportData(text)))), Endorsements: chip.Endorsements()}
		if r.virtual {
			e = tables.QuoteInfo{Format: string(attest.FormatVirtual), Quote: testkit.Must(attest.VirtualQuote(zeros, ReportData(text))).Evidence}
		}
		var sealed []byte
		checked, err := Check(r.shown(&tables.Founding{Statement: text, Evidence: e}), r.want)
		if err == nil {
			sealed, err = checked.Seal("member", share)
		}
		if c.refusal != "" {
			if err == nil || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%s: got %v, want an error with %q", c.name, err, c.refusal)
			}
			continue
		}
		if plain, opened := sharekey.Open(key, "member", sealed); err != nil || opened != nil || string(plain) != string(share.Bytes()) {
			t.Errorf("%s: got %v and %v, want the share, encrypted for the statement's key", c.name, err, opened)
		}
	}
}

// Old collateral has broken firmware as up to date, and a release's policy has no minimum evaluation.
func TestMembersWantCurrentCollateral(t *testing.T) {
	root := testkit.Must(simulated.NewRoot())
	cpu := testkit.Must(root.NewTDXCPU())
	previous := &Previous{ServiceKey: "old", Last: synod.TxID{View: 2, SeqNo: 10}}
	text := testkit.Must(json.Marshal(Statement{Version: Version, Kind: Recovery, ServiceKey: "new", TwinsOnly: true, Previous: previous}))
	data := ReportData(text)
	quote := testkit.Must(cpu.Quote(simulated.TD{}, [64]byte(append(data[:], make([]byte, 32)...))))
	policy := &attest.Policy{TDX: attest.TDXPolicy{CodePolicy: attest.CodePolicy{
		HostData: []string{hex.EncodeToString(make([]byte, 32))}, Measurements: []string{hex.EncodeToString(new(attest.TDX).Measurement())},
	}}}
	want := Expected{Verifier: attest.Verifier{Policy: policy, SNP: snp.Verifier{Roots: root}}, Service: "new", Previous: []string{"old"}}
	check := func(days int) (*Checked, error) {
		collateral := testkit.Must(cpu.Collateral(simulated.Collateral{Issued: time.Now().AddDate(0, 0, -days)}))
		return Check(&tables.Founding{Statement: text, Evidence: tables.QuoteInfo{Format: string(attest.FormatTDX), Quote: quote, Endorsements: collateral.Encode()}}, want)
	}
	if checked, err := check(29); err != nil || !checked.Hardware {
		t.Errorf("after 29 days: got %+v, %v, want a statement of hardware", checked, err)
	}
	if _, err := check(31); err == nil || !strings.Contains(err.Error(), "start the recovery again") {
		t.Errorf("after 31 days: got %v, want a refusal of the collateral", err)
	}
}

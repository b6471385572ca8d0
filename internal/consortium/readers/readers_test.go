package readers

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/base/printable"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
)

// These tests write the rows themselves. internal/node/who_can_read_test.go compares answers with real shares.

const hiddenOperator = `,"is_operator":true,"hidden_from_applications":true`

type ledger struct{ Record }

// newLedger starts a service on hardware, in transaction 1.
func newLedger(threshold uint64, more ...[]Write) *ledger {
	l := &ledger{}
	l.write(newService(), node(attest.FormatSNP, tables.NodeTrusted),
		row(tables.ServiceConfiguration, "", tables.ServiceConfig{RecoveryThreshold: threshold}), slices.Concat(more...))
	return l
}

// consortium has shares for two of three members from transaction 2 on, and an operator without a key.
func consortium() *ledger {
	l := newLedger(2, active("ann", "A", ""), active("bo", "B", ""), active("cy", "C", ""), active("op", "", hiddenOperator))
	l.write(shares("ann", "bo", "cy"))
	return l
}

func (l *ledger) write(writes ...[]Write) {
	l.Apply(synod.TxID{View: 2, SeqNo: l.UpTo.SeqNo + 1}, slices.Concat(writes...))
}

// want checks the operator's verdicts and some sentences, after the record has been stored and read again.
func (l *ledger) want(t *testing.T, now, ever Verdict, texts ...string) *Answer {
	t.Helper()
	var stored Record
	if err := json.Unmarshal(testkit.Must(json.Marshal(l.Record)), &stored); err != nil {
		t.Fatal(err)
	}
	a := stored.Answer(FromLedger)
	text := a.Text()
	if a.Operator.Now != now || a.Operator.Ever != ever || slices.ContainsFunc(texts, func(s string) bool { return !strings.Contains(text, s) }) {
		t.Errorf("got now %s, ever %s:\n%swant now %s, ever %s, and %q", a.Operator.Now, a.Operator.Ever, text, now, ever, texts)
	}
	if !a.Complete && (strings.Contains(text, "never") || a.OneParty == No) {
		t.Errorf("an incomplete answer rules something out:\n%s", text)
	}
	return a
}

func row(table, key string, value any) []Write {
	return []Write{{Map: table, Key: []byte(key), Value: testkit.Must(json.Marshal(value))}}
}

func newService() []Write {
	return row(tables.Service, "", tables.ServiceInfo{Cert: testkit.Must(identity.NewMember("service", "", time.Now())).CertPEM})
}

func node(format attest.Format, status tables.NodeStatus) []Write {
	return row(tables.Nodes, string(format), tables.NodeInfo{Status: status, QuoteInfo: tables.QuoteInfo{Format: string(format), Quote: []byte{1}}})
}

func memberRows(status tables.MemberStatus, name, key, moreData string) []Write {
	info := tables.MemberInfo{Status: status, MemberData: fmt.Appendf(nil, `{"identifier":%q%s}`, name, moreData)}
	return append(row(tables.Members, name, info), Write{Map: tables.MemberEncryptionKeys, Key: []byte(name), Value: []byte(key), Deleted: key == ""})
}

func active(name, key, moreData string) []Write {
	return memberRows(tables.MemberActive, name, key, moreData)
}

func shares(names ...string) []Write {
	all := map[synod.MemberID]tables.Bytes{}
	for _, name := range names {
		all[synod.MemberID(name)] = []byte{1}
	}
	return row(tables.Shares, "", tables.RecoveryShares{EncryptedShares: all})
}

func rekey(names ...string) []Write {
	return append(shares(names...), row(tables.HistoricalLedgerSecret, "", tables.EncryptedPastSecret{PreviousLedgerSecret: &tables.PreviousSecret{}})...)
}

func TestMembersOfOneGroupAreOneParty(t *testing.T) {
	l := consortium()
	l.want(t, No, No, "All data: any 2 of ann, bo and cy.", "never could")
	l.write(active("ann", "A", `,"group":"bank"`), active("bo", "B", `,"group":"bank"`))
	l.want(t, No, No, "All data: group bank (ann and bo) alone.\n  By the ledger")
	l.write(row(tables.ServiceConfiguration, "", tables.ServiceConfig{RecoveryThreshold: 3}), active("di", "D", ""), rekey("ann", "bo", "cy", "di"))
	l.want(t, No, No, "any parties with 3 shares together, where group bank (ann and bo) has 2, cy has 1 and di has 1", "Data up to transaction 4: group bank")
}

func TestTheOperatorsSharesOutliveItsKeyAndItsMark(t *testing.T) {
	l := consortium()
	l.write(memberRows(tables.MemberAccepted, "op", "O", hiddenOperator))
	l.want(t, WithMembers, WithMembers, "With the next shares")
	l.write(active("op", "", hiddenOperator))
	l.want(t, Unknown, Unknown, "rolled back")
	l.write(active("op", "O", hiddenOperator), shares("ann", "bo", "cy", "op"))
	l.want(t, WithMembers, WithMembers, "The operator holds 1 of the 2")
	l.write(active("cy", "O", ""), shares("ann", "bo", "cy", "op"))
	l.want(t, Yes, Yes, "the operator alone")
	l.write(active("cy", "C", ""), active("op", "", `,"hidden_from_applications":true`), shares("ann", "bo", "cy"))
	l.want(t, Yes, Yes, "with the shares of transaction 6: the operator alone", "trigger_ledger_rekey")
	l.write(rekey("ann", "bo", "cy"))
	l.want(t, No, Yes, "can read the private data up to transaction 8.", Fingerprint([]byte("O"))+"  cy, earlier key, from transaction 6 to 7")
	l.write(row(tables.SealedResume, "", tables.SealedResumePolicy{Allowed: true}))
	l.write(row(tables.SealedResume, "", tables.SealedResumePolicy{}))
	l.want(t, Unknown, Yes, "resume an earlier state")
}

func TestSummarySaysThatADiskSuffices(t *testing.T) {
	l := consortium()
	l.write(row(tables.SealedResume, "", tables.SealedResumePolicy{Allowed: true}))
	got := l.Answer(FromNode).Summary()
	if !strings.HasPrefix(got, "2 parties together") {
		t.Errorf("on hardware: got %q, want that it takes two", got)
	}
	l.write(node(attest.FormatVirtual, tables.NodeTrusted))
	got = l.Answer(FromNode).Summary()
	if want := "Whoever has a node's disk can open the private data, without any share. The operator can read the private data."; got != want {
		t.Errorf("on virtual nodes: got %q, want %q", got, want)
	}
}

func TestAShareBelongsToTheKeyThatTheSameProposalReplaces(t *testing.T) {
	l := newLedger(2, active("ann", "H", ""), active("bo", "H", ""))
	l.write(rekey("ann", "bo"), memberRows(tables.MemberAccepted, "bo", "B", ""))
	l.want(t, No, No, "All data: the holder of one key (ann and bo) alone.", "are active: ann and bo together.")
}

func TestAVirtualNodeCountsUntilTheServiceHasANewKey(t *testing.T) {
	l := consortium()
	l.write(node(attest.FormatVirtual, tables.NodePending))
	l.want(t, No, No)
	l.write(row(tables.VirtualMeasurements, "any", "AllowedToJoin"))
	l.want(t, Unknown, Unknown, "allows virtual nodes")
	l.write(node(attest.FormatVirtual, tables.NodeTrusted))
	l.write(node(attest.FormatVirtual, tables.NodeRetired), rekey("ann", "bo", "cy"), []Write{{Map: tables.VirtualMeasurements, Key: []byte("any"), Deleted: true}})
	l.want(t, Yes, Yes)
	l.write(node(attest.FormatTDX, tables.NodeTrusted), newService())
	l.want(t, No, Yes, "can read the private data up to transaction 6.")
	l.write(node(attest.FormatVirtual, tables.NodeTrusted), newService())
	l.want(t, Yes, Yes)
}

func TestAnOperatorThatApplicationsSeeMayHaveRead(t *testing.T) {
	l := consortium()
	l.write(active("op", "", `,"is_operator":true`))
	l.want(t, Unknown, Unknown, "Applications see the operator as a member")
	l.write(active("op", "", hiddenOperator))
	l.want(t, No, Unknown, "Up to transaction 3, applications saw the operator")
	l.write(active("late", "", ""))
	l.write(active("late", "", hiddenOperator))
	l.want(t, No, Unknown, "Up to transaction 5, applications saw the operator")
}

func TestAGapRulesNothingOut(t *testing.T) {
	for want, damage := range map[string]func(*ledger){
		"cannot be read":       func(l *ledger) { l.write(row(tables.Shares, "", "text")) },
		"a share for stranger": func(l *ledger) { l.write(shares("ann", "stranger")) },
		"came after":           func(l *ledger) { l.Apply(l.UpTo, nil) },
		"Intel SGX":            func(l *ledger) { l.write(node(attest.FormatSGX, tables.NodeTrusted)) },
		"has no members":       func(l *ledger) { l.Record = Record{} },
		"more than 100000":     func(l *ledger) { l.Issues = make([]issue, sizeMax) },
		"before 2.9 were not read": func(l *ledger) {
			l.Record = Record{}
			l.Apply(synod.TxID{View: 2, SeqNo: 9}, active("ann", "A", ""))
		},
		"only the present state": func(l *ledger) {
			s := State{Threshold: 1, Nodes: []attest.Format{attest.FormatSNP}, Members: []Member{{ID: "a", Status: tables.MemberActive, EncryptionKey: "A"}}}
			l.Record = *s.Record("no feed")
		},
	} {
		l := consortium()
		damage(l)
		l.want(t, Unknown, Unknown, want)
	}
}

func TestNamesCannotPoseAsTheAnswer(t *testing.T) {
	l := newLedger(1, active("1", "A", `,"identifier":"ann and bo"`), active("2", "B", `,"identifier":"cy"`), active("3", "C", `,"identifier":"cy"`),
		active("4", "D", `,"identifier":"\u001b[2J\u202e\n`+strings.Repeat("x", 1e4)+`"`))
	text := l.want(t, No, No, `"ann and bo", cy 2 and cy 3`).Text()
	if len(text) > 3000 || printable.Escape(text) != text {
		t.Errorf("got %q, want short and printable text", text)
	}
}

func TestAKeyHasOneFingerprintInAnyLayout(t *testing.T) {
	const abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
	if got := Fingerprint([]byte("text\r\n-----BEGIN PUBLIC KEY-----\r\nYW\r\nJj\r\n-----END PUBLIC KEY-----\r\n\x00")); got != abc {
		t.Errorf("got %s, want %s", got, abc)
	}
}

func TestTheOperatorsGroupOutlivesAChangeOfItsData(t *testing.T) {
	const hosting = `,"group":"hosting"`
	l := newLedger(1, active("ann", "A", hosting), active("op", "", hiddenOperator+hosting))
	l.write(shares("ann"))
	l.write(active("op", "", hiddenOperator))
	l.want(t, Yes, Yes, "the operator alone")
}

func TestApplicationsSeeTheOperatorThroughAMemberOfItsGroup(t *testing.T) {
	const hosting = `,"group":"hosting"`
	l := consortium()
	l.write(active("op", "", hiddenOperator+hosting), active("support", "", hosting))
	l.want(t, Unknown, Unknown, "Applications see the operator as a member")
}

func TestNobodyIsToldOfTwoPartiesUnlessADiskIsRuledOut(t *testing.T) {
	const (
		disk     = "Whoever has a node's disk"
		ifVirt   = "With sealed resume, whoever has a virtual node's disk"
		may      = "One node's disk may open"
		two      = "2 parties together can open the private data, with a copy of the ledger."
		hardware = two + " Nodes also keep the keys on their disks"
	)
	for _, c := range []struct {
		format         attest.Format
		status         tables.ServiceStatus
		allowed        bool
		charter        Verdict
		history, state string
	}{
		{attest.FormatVirtual, tables.ServiceOpening, false, Yes, disk, disk},
		{attest.FormatVirtual, tables.ServiceOpening, false, Unknown, may, may},
		{attest.FormatVirtual, tables.ServiceOpening, false, No, two, two},
		{attest.FormatVirtual, tables.ServiceOpening, true, No, disk, disk},
		{attest.FormatVirtual, tables.ServiceOpen, true, Unknown, disk, disk},
		{attest.FormatVirtual, tables.ServiceOpen, false, No, two, may}, // sealed files of the past still open
		{attest.FormatSNP, tables.ServiceOpening, false, Yes, hardware, ifVirt},
		{attest.FormatSNP, tables.ServiceOpening, false, Unknown, two, may},
		{attest.FormatSNP, tables.ServiceOpen, true, Unknown, hardware, ifVirt},
	} {
		l := newLedger(2, active("ann", "A", ""), active("bo", "B", ""))
		l.write(row(tables.Service, "", tables.ServiceInfo{Cert: l.certificate, Status: c.status}), node(c.format, tables.NodeTrusted),
			row(tables.SealedResume, "", tables.SealedResumePolicy{Allowed: c.allowed}))
		responses := map[string]string{
			govwire.PathMembers: `{"value":[{"memberId":"a","status":"Active","publicEncryptionKey":"A"},{"memberId":"b","status":"Active","publicEncryptionKey":"B"}]}`,
			govwire.PathInfo:    fmt.Sprintf(`{"status":%q,"configuration":{"recoveryThreshold":2}}`, c.status),
			"/node/quotes":      fmt.Sprintf(`{"quotes":[{"format":%q}]}`, c.format),
			"/node/sealing":     fmt.Sprintf(`{"allowed":%t}`, c.allowed),
		}
		state := testkit.Must(ReadState(func(path string, out any) error { return json.Unmarshal([]byte(responses[path]), out) }))
		for record, want := range map[*Record]string{&l.Record: c.history, state.Record("test"): c.state} {
			record.ExpectSealing(c.charter)
			got := record.Answer(FromNode).Summary()
			if !strings.HasPrefix(got, want) {
				t.Errorf("%+v: got %q, want %q", c, got, want)
			}
		}
		want := c.state
		if c.status == tables.ServiceOpen && !c.allowed {
			want = c.history
		}
		got := state.RecordForJoining("test", c.charter).Answer(FromNode).Summary()
		if !strings.HasPrefix(got, want) || !strings.Contains(got, "The history was not read") {
			t.Errorf("%+v: a joining member got %q, want %q, and that the history was not read", c, got, want)
		}
	}
}

func TestSummaryNamesEarlierDataThatFewerPartiesOpen(t *testing.T) {
	l := consortium()
	l.write(row(tables.ServiceConfiguration, "", tables.ServiceConfig{RecoveryThreshold: 3}), rekey("ann", "bo", "cy"))
	got := l.Answer(FromLedger).Summary()
	if !strings.HasPrefix(got, "3 parties together") || !strings.Contains(got, "2 parties together can open earlier data, up to transaction ") {
		t.Errorf("got %q, want the present and the earlier number of parties", got)
	}
}

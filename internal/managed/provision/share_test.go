package provision

import (
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/consortium/recovery"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/recoveries"
	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/release"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// onlyRelease is a release.Source with one release.
type onlyRelease release.Release

func (r onlyRelease) Get(string) (release.Release, bool) { return release.Release(r), true }

var recoveringGuest = simulated.Guest{Measurement: [48]byte{1}, HostData: [32]byte{2}}

const presentTCB = "00a00f11 db18000000000004"

// reviewsOf returns the server's review of a mock node on simulated hardware, which shows a founding statement.
func reviewsOf(t *testing.T, s founding.Statement) func(minimumOfRelease []string, minimumOfServer string, status tables.ServiceStatus) error {
	t.Helper()
	chip := testkit.Must(recoveries.Roots().NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}, ID: [64]byte{1}}))
	statement := testkit.Must(json.Marshal(s))
	var data [64]byte
	digest := founding.ReportData(statement)
	copy(data[:], digest[:])
	quote := tables.QuoteInfo{Format: string(attest.FormatSNP), Quote: testkit.Must(chip.Report(recoveringGuest, data)), Endorsements: chip.Endorsements()}
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(founding.Answer{Current: &tables.Founding{Statement: statement, Evidence: quote}})
	}))
	t.Cleanup(node.Close)
	c := testkit.Must(client.Dial(node.URL, client.WithServiceCertificate(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw}))))
	t.Cleanup(c.Close)
	return func(minimumOfRelease []string, minimumOfServer string, status tables.ServiceStatus) error {
		code := release.Code{
			release.SNPMeasurement: {hex.EncodeToString(recoveringGuest.Measurement[:])},
			release.SNPHostData:    {hex.EncodeToString(recoveringGuest.HostData[:])},
			release.SNPMinimumTCB:  minimumOfRelease,
		}
		w := &worker{m: &Manager{o: Options{Releases: onlyRelease{Allow: code}, Roots: recoveries.Roots(), MinimumTCB: minimumOfServer}}, seen: &plan.Observed{}}
		w.net.Status.ServiceCertificate = (&recoveries.Node{Key: recoveries.NewScene(true).Known.Key}).Certificate()
		w.seen.Service = plan.Service{Certificate: (&recoveries.Node{Key: s.ServiceKey}).Certificate(), Status: status}
		_, err := w.checkRecovery(t.Context(), c, "image")
		return err
	}
}

// An image has no policy file, so its release names no firmware.
func TestRecoveryOfMachinesTakesTheServersMinimumTCB(t *testing.T) {
	review := reviewsOf(t, recoveries.NewScene(true).Statement)
	const newer = "00a00f11 dc18000000000004"
	for _, tc := range []struct {
		ofRelease []string
		ofServer  string
		accepted  bool
	}{{nil, "", false}, {nil, presentTCB, true}, {nil, newer, false}, {[]string{newer}, presentTCB, false}} {
		err := review(tc.ofRelease, tc.ofServer, tables.ServiceWaitingForRecoveryShares)
		if tc.accepted != (err == nil) || err != nil && !strings.Contains(err.Error(), attest.ErrTCB.Error()) {
			t.Errorf("%+v: got %v", tc, err)
		}
	}
}

func TestOperatorConsentsToALedgerButNeverToAMachine(t *testing.T) {
	const beforeVotes, afterVotes = tables.ServiceRecovering, tables.ServiceWaitingForRecoveryShares
	notAdmitted := func(s *founding.Statement) { s.Previous.NotAdmitted = "chip" }
	for name, c := range map[string]struct {
		change func(*founding.Statement)
		status tables.ServiceStatus
		want   recovery.Kind
	}{
		"a shorter ledger":         {func(s *founding.Statement) { s.Previous.Last.SeqNo = 3 }, beforeVotes, ""},
		"other tables":             {func(s *founding.Statement) { s.Tables = founding.Digests{Users: "x"} }, beforeVotes, ""},
		"an unrecorded snapshot":   {func(s *founding.Statement) { s.Previous.Snapshot = "x" }, beforeVotes, ""},
		"another service":          {func(s *founding.Statement) { s.Previous.ServiceKey = "x" }, afterVotes, recovery.OtherService},
		"keys for virtual nodes":   {func(s *founding.Statement) { s.Ceiling = false }, afterVotes, recovery.VirtualNodes},
		"a ban in the ledger":      {notAdmitted, beforeVotes, recovery.Banned},
		"a machine after the vote": {notAdmitted, afterVotes, ""},
	} {
		statement := recoveries.NewScene(true).Statement
		c.change(&statement)
		err := reviewsOf(t, statement)(nil, presentTCB, c.status)
		found, isFinding := errors.AsType[*recovery.Finding](err)
		if (err != nil) != (c.want != "") || (err != nil && (!isFinding || found.Kind != c.want)) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

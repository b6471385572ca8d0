package node_test

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/tee"
	"synod/internal/store/founding"
	"synod/internal/store/sharekey"
)

// founded returns the service's founding statement, after a check of its evidence.
func (s *service) founded() (response founding.Answer, statement *founding.Statement) {
	s.t.Helper()
	s.governed()
	if _, err := s.dial(nil).Get(s.t.Context(), "/node/founding", &response); err != nil || response.Current == nil {
		s.t.Fatalf("got %+v, %v, want a founding statement", response, err)
	}
	e := response.Current.Evidence
	quote := attest.Quote{Format: attest.Format(e.Format), Evidence: e.Quote, Endorsements: e.Endorsements}
	if _, err := (attest.Verifier{SNP: snp.Verifier{Roots: s.machine.Roots}}).Verify(quote, founding.ReportData(response.Current.Statement)); err != nil {
		s.t.Fatal(err)
	}
	statement, err := founding.Parse(response.Current.Statement)
	if err != nil {
		s.t.Fatal(err)
	}
	if want := s.foundedKey(s.ServiceCertificate()); statement.ServiceKey != want {
		s.t.Errorf("the service's key: got %s, want %s", statement.ServiceKey, want)
	}
	return response, statement
}

func (s *service) foundedKey(pem string) string {
	s.t.Helper()
	cert, err := identity.ParseCertPEM([]byte(pem))
	if err != nil {
		s.t.Fatal(err)
	}
	return identity.ServiceKID(cert.PublicKey)
}

func TestFoundingStatementNamesKeysAndLedger(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.app = logapp.New()
	s.on(guest(t, build('a'), securityPolicy, presentTCB))
	s.launch(s.startCommand(), s.directories())
	first, started := s.founded()
	if started.Kind != founding.Start || started.Previous != nil || !started.TwinsOnly || first.Current.Evidence.Format != string(attest.FormatSNP) {
		t.Errorf("got %+v, want a start on hardware", started)
	}
	s.open()
	last := s.record(1, "of the first service")

	s = s.recover(false)
	_, recovered := s.founded()
	p := recovered.Previous
	if recovered.Kind != founding.Recovery || p == nil || p.ServiceKey != started.ServiceKey || p.Last.SeqNo <= last.SeqNo || p.Snapshot != "" {
		t.Fatalf("got %+v with %+v, want a recovery of key %s after %s, without a snapshot", recovered, p, started.ServiceKey, last)
	}
	if want := []string{founding.Digest(first.Current.Statement)}; !slices.Equal(p.Statements, want) {
		t.Errorf("earlier statements: got %v, want %v", p.Statements, want)
	}
	if got, was := recovered.Tables, started.Tables; got.Constitution != was.Constitution || got.JoinPolicy != was.JoinPolicy || got.Members == was.Members || got.Users == was.Users {
		t.Errorf("got %+v after %+v, want other digests of members and users only", got, was)
	}
	s.pass(client.Action{Name: "transition_service_to_open", Args: object{"previous_service_identity": s.previous(), "next_service_identity": s.ServiceCertificate()}})
	var offer sharekey.Offer
	if _, err := s.dial(nil).Get(t.Context(), "/node/recovery/share_key", &offer); err != nil || !slices.Equal(offer.Key, recovered.ShareKey) {
		t.Errorf("the offered share key: got %x, %v, want %x", offer.Key, err, recovered.ShareKey)
	}
}

func TestResumeKeepsTheStatementThatFirstNamedTheKey(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startSealing(t)
	s.open()
	first, _ := s.founded()
	if first.Origin != nil {
		t.Error("got an origin before any resume, want none")
	}
	s.allowSealing(true)
	s = killed(s, s)[0]
	s.launch(s.resumeCommand(), s.directories())
	<-s.Opened()
	response, resumed := s.founded()
	if resumed.Kind != founding.Resume || resumed.Previous.ServiceKey != resumed.ServiceKey {
		t.Errorf("got %+v, want a resume with the same key", resumed)
	}
	if response.Origin == nil || !slices.Equal(response.Origin.Statement, first.Current.Statement) {
		t.Errorf("origin: got %+v, want the statement of the start", response.Origin)
	}
}

// tiredFirmware responds to one request for a report.
type tiredFirmware struct {
	tee.TSM
	asked atomic.Int32
}

func (f *tiredFirmware) Write(name string, data []byte) error {
	if strings.HasSuffix(name, "inblob") && f.asked.Add(1) > 1 {
		return errors.New("the firmware is busy")
	}
	return f.TSM.Write(name, data)
}

func TestStartWithoutEvidenceForTheStatementEndsWithAnError(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.on(guest(t, build('a'), securityPolicy, presentTCB))
	s.machine.TSM = &tiredFirmware{TSM: s.machine.TSM}
	if err := s.tryCommand(s.startCommand()); err == nil || !strings.Contains(err.Error(), "evidence for the founding statement") {
		t.Errorf("got %v, want an error about the founding statement", err)
	}
}

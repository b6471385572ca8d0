package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
)

func readState(t *testing.T, file string) State {
	t.Helper()
	var state State
	if err := json.Unmarshal(testkit.Must(os.ReadFile(file)), &state); err != nil {
		t.Fatal(err)
	}
	return state
}

func TestUnverifiedNodeGetsNoCredentials(t *testing.T) {
	t.Parallel()
	user := fakeledger.NewIdentity(nil)
	credentials := []Option{WithToken("secret"), WithClientCertificate([]byte(user.Cert), []byte(testkit.Must(identity.KeyPEM(user.Key))))}
	genuine := fakeledger.New()
	pin := WithServiceCertificate([]byte(genuine.ID.Cert))
	relay := fakeledger.New()
	relay.ID.Evidence = genuine.ID.Evidence
	for name, tc := range map[string]struct {
		ledger *fakeledger.Ledger
		trust  Option
		stage  Stage
	}{
		"another service":       {fakeledger.New(), pin, StageIdentity},
		"copied evidence":       {relay, pin, StageIdentity},
		"other code":            {genuine, mockPolicy(strings.Repeat("b", 64)), StageEvidence},
		"a policy that is none": {genuine, WithPolicy([]byte("{")), StageEvidence},
	} {
		t.Run(name, func(t *testing.T) {
			n, file := newMockNode(t, tc.ledger), filepath.Join(t.TempDir(), "state.json")
			_, err := Connect(t.Context(), n.URL, append([]Option{tc.trust, WithStateFile(file)}, credentials...)...)
			wantStage(t, err, tc.stage)
			for _, r := range n.seen("/") {
				if r.Header.Get("Authorization") != "" || len(r.TLS.PeerCertificates) > 0 {
					t.Errorf("%s has credentials", r.URL)
				}
			}
			if _, err := os.Stat(file); err == nil {
				t.Error("a state was saved")
			}
		})
	}
	n := newMockNode(t, genuine)
	mustWrite(t, n.connect(t, credentials...))
	if r := n.seen("/app/")[0]; r.Header.Get("Authorization") != "Bearer secret" || len(r.TLS.PeerCertificates) != 1 {
		t.Error("a verified node gets no credentials")
	}
}

func TestEvidenceMustComeFromOneNode(t *testing.T) {
	t.Parallel()
	genuine := fakeledger.New()
	relay := fakeledger.New()
	relay.ID.Evidence = genuine.ID.Evidence
	n := newMockNode(t, genuine)
	n.lieInTurn("/node/network", editing(func(h http.Header, _ *fakeledger.Ledger) { h.Set("Connection", "close"); n.swap(relay) }))
	_, err := Connect(t.Context(), n.URL, n.pin())
	wantStage(t, err, StageIdentity)
}

func TestConnectExplainsWhatItCannotUse(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	n.lieInTurn("/node/network", refusing(404, synod.CodeFrontendNotOpen))
	n.lieInTurn("/node/attestations/self", refusing(503, synod.CodeNodeBusy))
	n.lie("/node/root", refusing(404, synod.CodeResourceNotFound))
	if _, err := Connect(t.Context(), n.URL, n.pin()); !errors.Is(err, ErrNoRoots) {
		t.Errorf("a node of CCF: %v", err)
	}
	if _, err := Connect(t.Context(), n.URL); !errors.Is(err, ErrNoServiceCertificate) {
		t.Errorf("nothing to trust: %v", err)
	}
	if _, err := Connect(t.Context(), n.URL, WithPolicyFile(filepath.Join(t.TempDir(), "none"))); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
	if _, err := Dial(n.URL, n.pin(), mockPolicy(fakeledger.Code)); err == nil {
		t.Error("Dial takes a policy that it does not check")
	}
	n.lie("/node/network", endless)
	_, err := Connect(t.Context(), n.URL, n.pin(), WithTimeout(time.Hour), WithCallTimeout(time.Hour))
	wantStage(t, err, StageEvidence)
	n.Close()
	_, err = Connect(t.Context(), n.URL, n.pin(), WithRetries(1))
	if wantStage(t, err, StageConnection); errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a closed port takes the whole time limit: %v", err)
	}
}

func TestRecoveryIsFollowedOnlyWithPolicyAndWithoutLoss(t *testing.T) {
	t.Parallel()
	l := fakeledger.New()
	cut := l.Copy()
	l.Grow(3)
	start := func(opts ...Option) (*mockNode, *Service, State) {
		n := newMockNode(t, l)
		s := testkit.Must(Connect(t.Context(), n.URL, opts...))
		t.Cleanup(s.Close)
		return n, s, s.State()
	}
	next := l.Recovered()

	pin := WithServiceCertificate([]byte(l.ID.Cert))
	for _, opts := range [][]Option{{pin}, {pin, mockPolicy(fakeledger.Code)}} { // anybody can make virtual evidence
		n, s, before := start(opts...)
		n.restart(next)
		e, ok := errors.AsType[*IdentityError](tryWrite(t, s))
		if !ok || e.Reason != ReasonChanged || string(e.Certificate) != next.ID.Cert || s.State().ServiceCertificate != before.ServiceCertificate {
			t.Errorf("with a pin, and %d options: %+v", len(opts), e)
		}
	}

	for _, writes := range []int{0, 2, 5} {
		n, s, before := start(mockPolicy(fakeledger.Code))
		lossy := cut.Recovered().Grow(writes)
		n.restart(lossy)
		if e := wantHistory(t, s, n, before, tryWrite(t, s), Rollback); string(e.Certificate) != lossy.ID.Cert || lossy.Calls() != 0 {
			t.Errorf("after a loss: %+v, %d writes", e, lossy.Calls())
		}
	}

	file := filepath.Join(t.TempDir(), "state.json")
	n, s, _ := start(mockPolicy(fakeledger.Code), WithStateFile(file))
	n.restart(next)
	mustWrite(t, s)
	if saved := readState(t, file); s.Fingerprint() != next.ID.Fingerprint() || saved.ServiceCertificate != next.ID.Cert || !slices.Equal(saved.Previous, []string{l.ID.Fingerprint()}) {
		t.Errorf("got %+v", saved)
	}
	// The state does not vouch for the new key, and the old pin does not lead back to the old service.
	opts := []Option{pin, WithStateFile(file)}
	if _, err := Connect(t.Context(), n.URL, opts...); err == nil || !strings.Contains(err.Error(), "pin the new certificate") {
		t.Errorf("with the old pin: %v", err)
	}
	if got := n.connect(t, WithStateFile(file)).Trusted(); got != next.ID.Fingerprint() || s.Trusted() != "" {
		t.Errorf("trusted: %q with the new pin, and %q without one", got, s.Trusted())
	}
	n.restart(l)
	_, err := Connect(t.Context(), n.URL, opts...)
	wantStage(t, err, StageIdentity)
}

func TestStateOutlivesTheProcess(t *testing.T) {
	t.Parallel()
	l := fakeledger.New()
	old, n, file := l.Copy(), newMockNode(t, l), filepath.Join(t.TempDir(), "state.json")
	mustWrite(t, n.connect(t, WithStateFile(file)))
	good := testkit.Must(os.ReadFile(file))
	connect := func(content []byte, pin Option) error {
		if err := os.WriteFile(file, content, 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := Connect(t.Context(), n.URL, pin, WithStateFile(file))
		if err == nil {
			s.Close()
		} else if !bytes.Equal(testkit.Must(os.ReadFile(file)), content) {
			t.Errorf("the file has changed after %v", err)
		}
		return err
	}
	if err := connect(slices.Concat([]byte("\ufeff"), good, []byte("\r\n")), n.pin()); err != nil {
		t.Errorf("as an editor saves it: %v", err)
	}
	state := readState(t, file)
	forged, rootless := state, state
	forged.Root, rootless.Root = cloneRoot(state.Root), nil
	forged.Root.Root[0] ^= 1
	for _, content := range [][]byte{
		nil, []byte("null"), good[:len(good)/2], testkit.Must(json.Marshal(forged)), testkit.Must(json.Marshal(rootless)),
		bytes.Replace(good, []byte(`"version":1`), []byte(`"version":2`), 1), bytes.Repeat([]byte(" "), 2*fileMax),
	} {
		if e, ok := errors.AsType[*IdentityError](connect(content, n.pin())); !ok || e.Reason != ReasonState {
			t.Errorf("%.40q: got %v", content, e)
		}
	}
	wantStage(t, connect(good, WithServiceCertificate([]byte(fakeledger.NewIdentity(nil).Cert))), StageIdentity)
	wantStage(t, connect(bytes.Replace(good, []byte(`"hardware":false`), []byte(`"hardware":true`), 1), n.pin()), StageEvidence)

	n.restart(old)
	wantStage(t, connect(good, n.pin()), StageHistory)
	_, err := Connect(t.Context(), n.URL, WithState(state))
	wantStage(t, err, StageHistory)
}

// A state with such a root could be saved, but never be read again.
func TestStateWithAReceiptAsItsRootIsRefused(t *testing.T) {
	t.Parallel()
	l := fakeledger.New().Grow(1)
	n := newMockNode(t, l)
	root := l.Newest()
	state := State{ServiceCertificate: l.ID.Cert, Root: cloneRoot(root)}
	n.connect(t, WithState(state))
	state.Root.Signature = l.Receipt(root.TxID.SeqNo - 1)
	_, err := Connect(t.Context(), n.URL, WithState(state))
	refusal, ok := errors.AsType[*IdentityError](err)
	if !ok || refusal.Reason != ReasonState {
		t.Errorf("got %v, want a damaged state", err)
	}
}

func TestWriteIsReportedEvenIfTheStateCannotBeSaved(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := newMockNode(t, fakeledger.New()).connect(t, WithStateFile(filepath.Join(dir, "state.json")))
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if res, err := s.Write(t.Context(), "/app/write", 1, nil); !errors.Is(err, os.ErrNotExist) || res == nil || !res.Wrote {
		t.Errorf("got %+v, %v", res, err)
	}
}

func TestFeedResumesAndSyncsAtEachConnection(t *testing.T) {
	t.Parallel()
	l := fakeledger.New()
	old := l.Copy()
	a, b := newMockNode(t, l.Grow(2)), newMockNode(t, l)
	s := a.connect(t, WithNodes(b.URL))
	event := func(since, id string) lie {
		return func(w http.ResponseWriter, r *http.Request, _ *fakeledger.Ledger) {
			if got := r.Header.Get("last-event-id"); got != since {
				t.Errorf("resumed after %q, want %q", got, since)
			}
			reply(w, 200, fmt.Sprintf("id: %s\ndata: {}\n\nid: 2.99\ndata: {", id))
		}
	}
	a.lieInTurn("/app/feed", event("2.1", "2.3"), event("2.3", "2.5"))
	b.lieInTurn("/app/feed", refusing(404, synod.CodeTransactionPendingOrUnknown))
	var got []string
	err := s.Follow(t.Context(), Feed{Path: "/app/feed", Since: synod.TxID{View: 2, SeqNo: 1}}, func(e Event) error {
		if got = append(got, e.ID.String()); len(got) == 2 {
			b.swap(old)
		}
		return nil
	})
	if wantStage(t, err, StageHistory); !slices.Equal(got, []string{"2.3", "2.5"}) {
		t.Errorf("got %v", got)
	}
	wantStage(t, a.connect(t).Follow(t.Context(), Feed{Path: "/app/unknown"}, nil), StageRequest)

	a.lie("/app/feed", refusing(404, synod.CodeTransactionPendingOrUnknown))
	s = a.connect(t)
	s.o.callTimeout = 200 * time.Millisecond
	wantStage(t, s.Follow(t.Context(), Feed{Path: "/app/feed", Since: synod.TxID{View: 9, SeqNo: 99}}, nil), StageRequest)
}

func TestStreamReturnsBeforeTheBodyEnds(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	s := n.connect(t)
	returned := make(chan struct{})
	n.lieInTurn("/app/feed", refusing(503, synod.CodeNodeBusy), func(w http.ResponseWriter, r *http.Request, _ *fakeledger.Ledger) {
		_ = http.NewResponseController(w).Flush()
		select {
		case <-returned:
			_, _ = io.WriteString(w, r.Header.Get("Accept")) //nolint:gosec // no browser reads it
		case <-r.Context().Done():
		}
	})
	for i, want := range []string{"text/event-stream", synod.CodeResourceNotFound} {
		resp, err := s.Stream(t.Context(), "/app/feed", http.Header{"Accept": {"text/event-stream"}})
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			close(returned)
		}
		body, err := io.ReadAll(resp.Body)
		if err = errors.Join(err, resp.Body.Close()); err != nil || !strings.Contains(string(body), want) {
			t.Errorf("got %q, %v, want %s", body, err, want)
		}
	}
}

package client

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/receipt"
)

func TestWriteTakesOneRequestAndItsReceiptVerifiesOffline(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	s := n.connect(t)
	before := len(n.seen("/"))
	for range 5 {
		n.ledger.Grow(1) // another client's
		res := mustWrite(t, s, ExpectClaims([]byte("1")))
		claims := sha256.Sum256([]byte("1"))
		_, err := testkit.Must(receipt.ParseCOSE(res.Receipt.Bytes)).Verify(receipt.Options{ServiceCert: []byte(n.ledger.ID.Cert), TxID: res.TxID, Claims: &claims})
		if err != nil || !res.Wrote || res.Replayed || res.Receipt.ClaimsDigest != claims || s.State().Root.Root != n.ledger.Newest().Root {
			t.Fatalf("got %+v, %v", res, err)
		}
	}
	if got := len(n.seen("/")) - before; got != 6 || len(n.seen(pathVersion)) != 1 {
		t.Errorf("%d requests for 5 writes, want one more, for the version", got)
	}
	var out int
	if res, err := s.Read(t.Context(), "/app/read", &out); err != nil || res.Wrote || res.Receipt != nil || out != 7 {
		t.Errorf("read: %+v, %v", res, err)
	}
	_, err := s.Write(t.Context(), "/app/read", nil, nil, ExpectClaims(nil))
	wantStage(t, err, StageReceipt)
	res, err := s.Write(t.Context(), "/app/unknown", nil, nil)
	if wantStage(t, err, StageRequest); res.Status != 404 {
		t.Errorf("got %+v, want the response beside the error", res)
	}
}

func TestMissingProofsAreFetched(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	s := n.connect(t)
	n.lie("/app/write", editing(func(h http.Header, _ *fakeledger.Ledger) { h.Del(headerCOSEReceipt); h.Del(headerConsistency) }))
	n.lieInTurn("/node/receipt/cose", refusing(202, "NotYet"), refusing(404, synod.CodeTransactionPendingOrUnknown))
	n.lieInTurn("/node/consistency", hangUp)
	first := mustWrite(t, s)
	if len(n.seen("/app/write")) != 1 || s.State().Root.Root != first.Receipt.Root.Root {
		t.Errorf("%d writes, state %+v", len(n.seen("/app/write")), s.State())
	}
	newest := mustWrite(t, s).Receipt.Root
	if got, err := s.Receipt(t.Context(), first.TxID); err != nil || got.Root.Root != first.Receipt.Root.Root || s.State().Root.Root != newest.Root {
		t.Errorf("got %+v, %v, and the state %+v", got, err, s.State())
	}
}

func TestFalseReceiptsAreRefused(t *testing.T) {
	t.Parallel()
	receiptOf := func(h http.Header, l *fakeledger.Ledger, at synod.SeqNo) {
		h.Set(headerCOSEReceipt, base64.StdEncoding.EncodeToString(l.Receipt(at)))
		h.Del(headerConsistency)
	}
	for name, tc := range map[string]struct {
		lie  lie
		opts []CallOption
		want error
	}{
		"signature": {lie: flipping(headerCOSEReceipt, -1), want: receipt.ErrBadSignature},
		"no CBOR":   {lie: flipping(headerCOSEReceipt, 0), want: receipt.ErrMalformed},
		"no base64": {lie: editing(func(h http.Header, _ *fakeledger.Ledger) { h.Set(headerCOSEReceipt, "?") }), want: receipt.ErrMalformed},
		"another transaction's": {
			lie: editing(func(h http.Header, l *fakeledger.Ledger) { receiptOf(h, l, 3) }), want: receipt.ErrTxIDMismatch,
		},
		"an old transaction with its ID": {
			lie: editing(func(h http.Header, l *fakeledger.Ledger) { receiptOf(h, l, 1); h.Set(headerTxID, "2.1") }), want: receipt.ErrTxIDMismatch,
		},
		"an old transaction as a replay": {
			lie: editing(func(h http.Header, l *fakeledger.Ledger) {
				receiptOf(h, l, 1)
				h.Set(headerTxID, "2.1")
				h.Set(headerReplayed, "true")
			}), want: receipt.ErrTxIDMismatch,
		},
		"a false leaf below the signature that was just verified": {
			lie: editing(func(h http.Header, l *fakeledger.Ledger) {
				forged := l.Copy()
				forged.Entries[3].Leaf.CommitEvidence = "ce:2.5:00"
				receiptOf(h, forged, 3)
			}), want: receipt.ErrBadSignature,
		},
		"another service's": {
			lie: editing(func(h http.Header, _ *fakeledger.Ledger) { receiptOf(h, fakeledger.New().Grow(1), 5) }), want: receipt.ErrWrongService,
		},
		"another service's, from the past": {
			lie: editing(func(h http.Header, _ *fakeledger.Ledger) { receiptOf(h, fakeledger.New(), 1); h.Set(headerTxID, "2.1") }), want: receipt.ErrFork,
		},
		"other claims": {opts: []CallOption{ExpectClaims([]byte("2"))}, want: receipt.ErrClaimsMismatch},
	} {
		t.Run(name, func(t *testing.T) {
			n := newMockNode(t, fakeledger.New())
			s := n.connect(t)
			before := s.State().Root
			n.lie("/app/write", tc.lie)
			err := tryWrite(t, s, tc.opts...)
			if wantStage(t, err, StageReceipt); !errors.Is(err, tc.want) {
				t.Errorf("got %v, want %v", err, tc.want)
			}
			if tc.lie != nil && s.State().Root.Root != before.Root {
				t.Error("the state has changed")
			}
		})
	}
}

func TestHugeResponseLeavesTheOutcomeUnknown(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	s := n.connect(t, WithTimeout(time.Hour), WithCallTimeout(time.Hour)) // a busy machine reads the huge body slowly
	n.lieInTurn("/app/write", after(endless))
	err := tryWrite(t, s)
	wantStage(t, err, StageCommit)
	unknown, _ := errors.AsType[*CommitError](err)
	if res := mustWrite(t, s, Resume(unknown)); !res.Replayed || n.ledger.Calls() != 1 {
		t.Errorf("got %+v after %d writes", res, n.ledger.Calls())
	}
}

func TestStageAtTheDeadlineSaysWhetherAnythingRan(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		path  string
		first lie
		want  Stage
	}{
		"busy":       {"/app/write", refusing(503, synod.CodeNodeBusy, "retry-after", "1"), StageConnection},
		"unanswered": {"/app/write", hangUp, StageCommit},
		"no receipt": {"/app/write", editing(func(h http.Header, _ *fakeledger.Ledger) { h.Del(headerCOSEReceipt) }), StageReceipt},
		"governance": {"/gov/x", hangUp, StageCommit},
	} {
		t.Run(name, func(t *testing.T) {
			n := newMockNode(t, fakeledger.New())
			s := n.connect(t)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			n.lie(tc.path, tc.first)
			n.lie("/node/receipt/cose", hangUp)
			n.lie("/node/root", func(http.ResponseWriter, *http.Request, *fakeledger.Ledger) { cancel(); panic(http.ErrAbortHandler) })
			_, err := s.Write(ctx, tc.path, 1, nil)
			wantStage(t, err, tc.want)
			if keyed := tc.path == "/app/write"; errors.Is(err, context.Canceled) != keyed {
				t.Errorf("got %v; only a request with a key is to be repeated", err)
			}
		})
	}
}

func TestNextNodeTakesOver(t *testing.T) {
	t.Parallel()
	l := fakeledger.New()
	a, b := newMockNode(t, l), newMockNode(t, l)
	s := a.connect(t, WithNodes(b.URL))
	a.Close()
	if mustWrite(t, s); l.Calls() != 1 || s.Client().URL() != b.URL {
		t.Errorf("%d writes, at %s", l.Calls(), s.Client().URL())
	}
}

func TestRedirectLeadsOnlyToNodesOfTheService(t *testing.T) {
	t.Parallel()
	l := fakeledger.New()
	follower, primary, impostor := newMockNode(t, l), newMockNode(t, l), newMockNode(t, fakeledger.New())
	plain := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a request without TLS") }))
	defer plain.Close()
	s := follower.connect(t, WithToken("secret"))
	for _, path := range []string{"/app/write", "/app/read"} {
		to := func(url string) lie { return refusing(307, "", "location", url+path) }
		follower.lieInTurn(path, to(impostor.URL), to(plain.URL), to(primary.URL))
	}
	mustWrite(t, s)
	resp, err := s.Stream(t.Context(), "/app/read", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	got := primary.seen("/app/")
	if len(impostor.seen("/")) != 0 || len(got) != 2 || got[0].Header.Get("Authorization") != "Bearer secret" || got[1].Header.Get("Authorization") != "Bearer secret" {
		t.Errorf("the impostor got %d requests, and the primary %v", len(impostor.seen("/")), got)
	}
}

func TestSignerSignsBodies(t *testing.T) {
	t.Parallel()
	_, signer := newMember(t)
	n := newMockNode(t, fakeledger.New())
	s := n.connect(t, WithSigner(signer))
	n.lie("/app/write", func(w http.ResponseWriter, r *http.Request, l *fakeledger.Ledger) {
		m := testkit.Must(cose.Parse(testkit.Must(io.ReadAll(r.Body))))
		kind, _, _ := m.Text("ccf.msg.type")
		_, dated, _ := m.Uint("ccf.msg.created_at")
		err := m.Verify(&signer.key.PublicKey, nil)
		if err != nil || kind != "add" || !dated || string(m.KID) != string(signer.ID()) || string(m.Payload) != "1" || r.Header.Get("Content-Type") != "application/cose" {
			t.Errorf("got %+v, %v", m, err)
		}
		l.ServeHTTP(w, r)
	})
	mustWrite(t, s, SignedHeader("ccf.msg.type", "add"))
	wantStage(t, tryWrite(t, s, SignedHeader("x", 1.5)), "")
}

func TestBadRequestsAreRefusedUnsent(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	token := "\ufeffsecret\r\n"
	s := n.connect(t, WithTokenFunc(func(context.Context) (string, error) { return token, nil }))
	before := len(n.seen("/"))
	for _, r := range []Request{
		{Path: "https://127.0.0.1:1/app/write"},
		{Path: "/app/write", Method: "A B"},
		{Path: "/app/write", Header: http.Header{"A": {"secret\n"}}},
		{Path: "/app/write", Header: http.Header{"idempotency-key": {strings.Repeat("k", 256)}}},
		{Path: "/app/write", Header: http.Header{"X-Synod-Retry": {"x"}}},
		{Path: "/gov/x", Header: http.Header{"Idempotency-Key": {"k"}}},
	} {
		_, err := s.Call(t.Context(), r)
		wantStage(t, err, "")
	}
	wantStage(t, tryWrite(t, s, SignedHeader("a", "b")), "")
	wantStage(t, tryWrite(t, s, ExpectClaims(nil), ExpectClaims([]byte("1"))), "")
	token = "sec\nret"
	err := tryWrite(t, s)
	if wantStage(t, err, ""); len(n.seen("/")) != before || strings.Contains(fmt.Sprintf("%v %+v %#v", err, s, s), "sec") {
		t.Errorf("%d requests; %v", len(n.seen("/"))-before, err)
	}
}

// BenchmarkVerifyWrite measures the client's own work for a committed write, without the network.
func BenchmarkVerifyWrite(b *testing.B) {
	for name, opts := range map[string][]Option{"memory": nil, "state file": {WithStateFile(filepath.Join(b.TempDir(), "state.json"))}} {
		b.Run(name, func(b *testing.B) {
			n := newMockNode(b, fakeledger.New())
			s := n.connect(b, opts...)
			s.Client().http.Transport = untimed{b, n.ledger}
			for b.Loop() {
				mustWrite(b, s)
			}
		})
	}
}

// untimed serves requests while the benchmark's clock stands still.
type untimed struct {
	b      *testing.B
	ledger *fakeledger.Ledger
}

func (u untimed) RoundTrip(r *http.Request) (*http.Response, error) {
	u.b.StopTimer()
	defer u.b.StartTimer()
	w := httptest.NewRecorder()
	u.ledger.ServeHTTP(w, r)
	return w.Result(), nil
}

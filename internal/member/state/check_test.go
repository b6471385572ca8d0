package state

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
	"synod/receipt"
)

// history is what a fakeNode shows.
type history struct {
	size     synod.SeqNo
	majority synod.SeqNo // the size that other nodes confirm; 0 without them
	primary  synod.SeqNo // the size that forwarded requests report; 0 if none are forwarded
	next     *history    // what the node shows after it has shown this one
	leaf     byte
	proposal client.ProposalState // "" if it is missing
	status   synod.TxStatus       // of each transaction; "" if it is committed
	broken   bool
	refuses  string // the endpoint that the interface does not accept
	stalls   string // the endpoint that never responds
}

type fakeNode struct {
	shown    atomic.Pointer[history]
	requests atomic.Int32
	stalled  atomic.Int32
	signer   *ecdsa.PrivateKey
	key      string
	client   *client.Client
}

func newFakeNode(t *testing.T) *fakeNode {
	n := &fakeNode{signer: testkit.Must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader))}
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true}
	der := testkit.Must(x509.CreateCertificate(rand.Reader, template, template, n.signer.Public(), n.signer))
	pem := []byte(identity.CertPEM(der))
	n.key = testkit.Must(keyOf(pem))
	server := httptest.NewUnstartedServer(n)
	server.TLS = &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: n.signer}}}
	server.StartTLS()
	t.Cleanup(server.Close)
	n.client = testkit.Must(client.Dial(server.URL, client.WithServiceCertificate(pem)))
	t.Cleanup(n.client.Close)
	return n
}

func (n *fakeNode) showing(h history) *client.Client {
	n.shown.Store(&h)
	return n.client
}

func (n *fakeNode) root(size synod.SeqNo) (*receipt.SignedRoot, *merkle.Tree) {
	tree := merkle.New()
	for tree.MaxIndex()+1 < uint64(size) {
		tree.Append(merkle.Hash{n.shown.Load().leaf})
	}
	root := &receipt.SignedRoot{TxID: synod.TxID{View: 2, SeqNo: size}, Root: tree.Root()}
	root.Signature = testkit.Must(cose.SignLedger(n.signer, cose.LedgerSignature{TxID: root.TxID, KID: n.key}, root.Root))
	return root, tree
}

func (n *fakeNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	n.requests.Add(1)
	h := n.shown.Load()
	if h.broken {
		panic(http.ErrAbortHandler)
	}
	root, tree := n.root(h.size)
	ofSession := synod.TxID{View: 2, SeqNo: max(h.size, h.primary)}
	w.Header().Set("x-ms-ccf-transaction-id", ofSession.String())
	anchor := founding.Anchor{ServiceKey: n.key, Committed: root.TxID, Hardware: true, Tables: founding.Digests{JoinPolicy: "digest"}}
	body := map[string]any{}
	switch name := path.Base(r.URL.Path); {
	case name == h.stalls:
		n.stalled.Add(1)
		<-r.Context().Done()
		panic(http.ErrAbortHandler)
	case name == h.refuses:
		w.WriteHeader(http.StatusServiceUnavailable)
	case name == "founding" || name == "watch":
		body = map[string]any{"anchor": anchor, "root": root}
		if name == "watch" && h.next != nil {
			n.shown.Store(h.next)
		}
	case name == "commit":
		body["transaction_id"] = ofSession
	case name == "root" && h.majority > 0:
		body["root"], _ = n.root(h.majority)
	case name == "consistency":
		from := testkit.Must(strconv.ParseUint(r.URL.Query().Get("from"), 10, 64))
		to := testkit.Must(strconv.ParseUint(r.URL.Query().Get("to"), 10, 64))
		body["proof"] = receipt.ConsistencyProof(testkit.Must(tree.Consistency(from, to)))
	case r.URL.Path == strings.Split(succession.Path, "?")[0]:
		body["value"] = []any{}
	case name == "tx":
		body["status"] = cmp.Or(h.status, synod.TxCommitted)
	case name == proposalID && h.proposal != "":
		body = map[string]any{"proposalId": name, "proposalState": h.proposal}
	case name != "join-policy":
		w.WriteHeader(http.StatusNotFound)
	}
	_ = json.NewEncoder(w).Encode(body)
}

var (
	proposalID = strings.Repeat("ab", 32)
	removeUser = []byte(`{"actions":[{"name":"remove_user"}]}`)
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Error(err)
	}
}

func TestStateAdvancesOnlyAlongItsHistory(t *testing.T) {
	n := newFakeNode(t)
	for _, c := range []struct {
		name  string
		shown history
		lost  uint64
		want  synod.SeqNo
	}{
		{"a longer history", history{size: 30}, 0, 30},
		{"a follower that lags", history{size: 15, majority: 20}, 0, 20},
		{"a follower that is cut off", history{size: 15}, 0, 20},
		{"a rollback", history{size: 15, majority: 15}, 5, 20},
		{"a fork", history{size: 20, leaf: 1}, 20, 20},
		{"a longer fork", history{size: 30, leaf: 1}, 20, 20},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := In(t.TempDir())
			wantSeen := func(want synod.SeqNo) {
				t.Helper()
				seen := testkit.Must(d.Seen(n.key))
				if seen.Committed.SeqNo != want || seen.Anchor.Committed.SeqNo != want || seen.At.IsZero() {
					t.Fatalf("got %+v, want all facts at %d", seen, want)
				}
			}
			check(t, d.Refresh(t.Context(), n.showing(history{size: 20})))
			root, _ := n.root(20)
			check(t, writeJSON(d.Path("proxy", "url.json"), client.State{ServiceCertificate: string(n.client.ServiceCertificate()), Root: root}))
			err := d.Refresh(t.Context(), n.showing(c.shown))
			wantSeen(c.want)
			if c.lost == 0 {
				check(t, err)
				return
			}
			conflict, ok := errors.AsType[*ConflictError](err)
			if !ok || conflict.Lost != c.lost {
				t.Fatalf("got %v, want a loss of %d", err, c.lost)
			}
			check(t, d.AcceptLoss(t.Context(), n.client, nil, c.lost-1))
			wantSeen(c.want)
			check(t, d.AcceptLoss(t.Context(), n.client, nil, c.lost))
			check(t, d.Refresh(t.Context(), n.client))
			wantSeen(c.shown.size)
		})
	}
}

func TestCheckTakesThreeRequestsAndNoticesBrokenOnes(t *testing.T) {
	n := newFakeNode(t)
	d := In(t.TempDir())
	check(t, d.Refresh(t.Context(), n.showing(history{size: 20})))
	n.requests.Store(0)
	check(t, d.Follow(t.Context(), n.showing(history{size: 30}), nil))
	if n.requests.Load() != 3 {
		t.Errorf("got %d requests, want 3", n.requests.Load())
	}
	err := d.Follow(t.Context(), n.showing(history{broken: true}), nil)
	if !errors.Is(err, ErrUnchecked) {
		t.Errorf("got %v, want %v", err, ErrUnchecked)
	}
	check(t, Dir("").Follow(t.Context(), n.client, nil))
	err = Dir("").Refresh(t.Context(), n.client)
	if err == nil || !strings.Contains(NotSaved(err), "set XDG_STATE_HOME") {
		t.Errorf("without a directory: got %v, want advice on where to save the anchor", err)
	}
}

func TestCheckNoticesThatAHistoryIsNoLongerShown(t *testing.T) {
	n := newFakeNode(t)
	d := In(t.TempDir())
	hidden := history{size: 15, majority: 15, refuses: "founding"}
	check(t, d.Follow(t.Context(), n.showing(hidden), nil)) // as with CCF
	if d.HasSeen(n.client, nil) {
		t.Error("the state has a transaction of a service that has shown none")
	}
	check(t, d.Follow(t.Context(), n.showing(history{size: 20}), nil))
	err := d.Follow(t.Context(), n.showing(hidden), nil)
	if !errors.Is(err, ErrNoHistory) || !errors.Is(err, ErrUnchecked) || !d.HasSeen(n.client, nil) {
		t.Errorf("got %v, want %v for a service that the state has", err, ErrNoHistory)
	}
}

func TestWithheldHistorySkipsNoCountOfSigners(t *testing.T) {
	d := In(t.TempDir())
	check(t, os.CopyFS(d.Path("records"), os.DirFS("../../cli/testdata/release-0.4.0/state/synod/records")))
	r := testkit.Must(signing.ParseRecords(testkit.Must(os.ReadFile(d.jsonFiles("records")[0])))).Services[0]
	check(t, d.SaveAnchor(t.Context(), &founding.Anchor{Version: founding.AnchorVersion, ServiceKey: lastKey(r), Committed: r.Root.TxID}, nil))
	policy := &evidence.Policy{Consortium: r.Consortium}
	policy.Consortium.Floor.TxID.SeqNo-- // the trust file is older than the record
	policy.Service = slices.Grow(policy.Service, 1)[:1]
	policy.Service[0].Value = lastKey(r)

	unsigned := newFakeNode(t).showing(history{size: 20, refuses: "founding"})
	_, err := d.Check(t.Context(), unsigned, policy)
	conflict, ok := errors.AsType[*ConflictError](err)
	if !ok || !conflict.OfMember || !strings.Contains(conflict.Reason, "have not signed") {
		t.Errorf("got %v, want a member's conflict with the signers", err)
	}
}

func TestOtherAnchorPassesOverOnlyADamagedAnchor(t *testing.T) {
	n := newFakeNode(t)
	d := In(t.TempDir())
	check(t, d.Refresh(t.Context(), n.showing(history{size: 20})))
	check(t, d.SaveVote(t.Context(), n.client, proposalID, removeUser))
	other := d.Path("other.json")
	check(t, os.Link(d.ServiceFile(n.key), other))
	check(t, writeJSON(d.oldFile(oldAnchors, n.key), "damaged"))
	seen := testkit.Must(d.SeenWith(n.key, other))
	if seen.Anchor == nil || len(seen.Votes) != 1 {
		t.Errorf("got %+v, want the other anchor, with the join policy and the vote", seen)
	}
	check(t, writeJSON(d.ServiceFile(n.key), "damaged"))
	seen, err := d.SeenWith(n.key, other)
	if err == nil {
		t.Errorf("got %+v, want an error for the damaged file with the bans", seen)
	}
}

func TestVoteStaysUntilItsResultIsSeen(t *testing.T) {
	n := newFakeNode(t)
	for result, want := range map[client.ProposalState]int{client.ProposalOpen: 1, "": 1, client.ProposalAccepted: 0, client.ProposalDropped: 0} {
		d := In(t.TempDir())
		check(t, d.Refresh(t.Context(), n.showing(history{size: 20})))
		check(t, d.SaveVote(t.Context(), n.client, proposalID, removeUser))
		check(t, d.Refresh(t.Context(), n.showing(history{size: 30, proposal: result})))
		votes := testkit.Must(d.Seen(n.key)).Votes
		if len(votes) != want {
			t.Errorf("%q: got %v, want %d votes", result, votes, want)
		}
	}
}

func TestConcurrentCommandsLoseNothing(t *testing.T) {
	n := newFakeNode(t)
	d := In(t.TempDir())
	var visits []*Visit
	for size := synod.SeqNo(30); size > 24; size-- {
		visits = append(visits, testkit.Must(d.Check(t.Context(), n.showing(history{size: size}), nil)))
	}
	var running sync.WaitGroup
	for i, v := range visits {
		running.Go(func() {
			check(t, d.SaveVote(t.Context(), n.client, strconv.Itoa(i), removeUser))
			check(t, d.locked(t.Context(), v.save))
		})
	}
	running.Wait()
	seen := testkit.Must(d.Seen(n.key))
	if seen.Committed.SeqNo != 30 || len(seen.Votes) != len(visits) {
		t.Errorf("got %+v, want transaction 30 and %d votes", seen, len(visits))
	}
}

func TestSeenReadsEachReleasedFile(t *testing.T) {
	const released = "../../cli/testdata/release-0.4.0/state/synod/"
	const key = "bc11921571554568da88019f2fa221af9ddc009bb27fb488f782313b3b12f955"
	for to, from := range map[string]string{"anchors": "anchors", "records": "records", "entry": "entry", "proxy": "entry"} {
		d := In(t.TempDir())
		check(t, os.CopyFS(d.Path(to), os.DirFS(released+from)))
		own := testkit.Must(d.Seen(key))
		other := testkit.Must(d.Seen(strings.Repeat("0", 64)))
		if own.Committed.IsZero() || !other.Committed.IsZero() {
			t.Errorf("%s: got %s and %s, want a transaction only for the file's key", to, own.Committed, other.Committed)
		}
	}
}

func TestSeenRefusesPathsAndDamage(t *testing.T) {
	key := strings.Repeat("0", 64)
	for name, asked := range map[string]string{"services": key, "seen": key, "anchors": key, "shown": key, "removals": key, "entry": key, "other": "../other/missing"} {
		d := In(t.TempDir())
		check(t, writeJSON(d.Path(name, key+".json"), "damaged"))
		seen, err := d.Seen(asked)
		if err == nil {
			t.Errorf("%s: got %+v, want an error", name, seen)
		}
	}
}

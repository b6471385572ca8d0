package join

import (
	"bytes"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"synod"
	"synod/app"
	"synod/internal/base/oldest"
	"synod/internal/consensus"
	"synod/internal/crypto/identity"
	"synod/internal/node/auth"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Admission decides about nodes that ask to join the service.
type Admission struct {
	AdmissionDeps
	gate     *custody.Gate
	logStart func() synod.SeqNo // the last transaction before this node's log
	pending  *PendingNodes

	madeRoom atomic.Pointer[madeRoom]
	Refused  Refusals

	oldNodeLogged atomic.Int64 // the minute since 1970 in which refuseOldNode has last written to the log
}

// AdmissionDeps has what the Admission uses of its node. All fields are required.
type AdmissionDeps struct {
	Config     *config.Config
	Log        core.Logger
	Self       synod.NodeID
	Origin     *core.Origin
	JoinPolicy *core.JoinPolicy
	State      *core.State
	Listeners  *core.Listeners
	Store      *kv.Store
	Replica    *consensus.Replica
	Roster     *core.Roster
	Locator    *core.Locator
	SignedAs   func() (issuer, subject string)
	PrunedTo   func() synod.SeqNo // the ledger's
}

// NewAdmission returns the handler of join requests.
func NewAdmission(gate *custody.Gate, logStart func() synod.SeqNo, pending *PendingNodes, deps AdmissionDeps) *Admission {
	return &Admission{AdmissionDeps: deps, gate: gate, logStart: logStart, pending: pending}
}

// ServeJoin lets a node into the service (CCF: src/node/rpc/node_frontend.h,
// /node/join). A node whose evidence passes is Pending until members have voted; while
// the service is not open yet, trustsAtOnce says who need not wait. Unlike CCF, the
// service's secrets are handed out only once the node's being Trusted is
// committed: until then the node is told that it is Pending.
//
// The node is known by the key of its certificate. As in CCF, the dates are not checked: the node
// chose them by its own clock, and asks again to catch up, also after they have passed.
func (a *Admission) ServeJoin(c *app.Context) error {
	if len(c.Request.ClientCert) == 0 || auth.FromOtherSite(c.Request) {
		return synod.Errorf(401, synod.CodeInvalidAuthenticationInfo, "Only a node that presents its certificate may ask to join.")
	}
	var in joinRequest
	if err := c.Decode(&in); err != nil {
		return err
	}
	if in.Synod != nil && in.Synod.Newest < SpokenJoins.Oldest {
		return a.refuseOldNode(c)
	}
	if !slices.Contains(core.TakesPart, a.State.Startup()) {
		return synod.Errorf(500, synod.CodeInternalError, "Target node should be part of network to accept new nodes.")
	}
	cert, err := x509.ParseCertificate(c.Request.ClientCert)
	if err != nil {
		return synod.Errorf(400, synod.CodeInvalidInput, "The client's certificate cannot be read: %s", err)
	}
	old := in.StartupSeqno != nil && synod.SeqNo(*in.StartupSeqno) < a.logStart()
	if old && !a.Replica.Role().Leading {
		// The primary may have begun earlier; if not, it has a snapshot to offer.
		return a.Locator.RedirectToPrimary(c, "/node/join")
	}
	if old && !a.catchesUp(&in) {
		return synod.Errorf(400, synod.CodeStartupSeqnoIsOld,
			"Node requested to join from seqno %d which is older than this node startup seqno %d. A snapshot at least as recent as %d must be used instead. %s",
			*in.StartupSeqno, a.logStart(), a.logStart(), snapshotAdvice(&in))
	}
	id := identity.NodeIDOf(cert.PublicKey)
	info, known, err := tables.GetJSON[tables.NodeInfo](c.Tx(), tables.Nodes, []byte(id))
	if err != nil {
		return err
	}
	if known && in.Reader != c.Tx().Has(tables.NodeReaders, []byte(id)) {
		return synod.Errorf(400, synod.CodeInvalidNodeState, "A node cannot change between read replica and voter: start a new node.")
	}
	if known && info.Status == tables.NodePending && a.Roster.Retired(a.Self) {
		return a.Locator.RedirectToPrimary(c, "/node/join") // this node will not learn of the vote
	}
	if known && info.Status == tables.NodePending {
		if err := a.checkPending(c, id, cert.PublicKey, info.QuoteInfo); err != nil {
			return err
		}
	}
	if info.Status == tables.NodeTrusted && in.awaitsStart(c.Tx(), id) && !a.Replica.Role().Leading {
		return a.Locator.RedirectToPrimary(c, "/node/join")
	}
	if known {
		if err := a.recordLogStart(c, id, info, in.StartupSeqno); err != nil {
			return err
		}
		return a.respondKnown(c, id, info, &in)
	}
	if !a.Replica.Role().Leading {
		return a.Locator.RedirectToPrimary(c, "/node/join")
	}
	if err := a.checkNotPruned(&in); err != nil {
		return err
	}
	return a.admit(c, id, cert, &in)
}

// refuseOldNode returns the error for a node of a release that is too old. That node prints the error, and ends.
// Anybody may ask to join, so the log gets at most one line a minute.
func (a *Admission) refuseOldNode(c *app.Context) error {
	minute := time.Now().Unix() / 60
	last := a.oldNodeLogged.Swap(minute)
	if last != minute {
		a.Log.Info(c.Context(), "Refused a joining node that is older than Synod "+oldest.Release+": start that node with this service's release",
			slog.String("from", c.Request.Remote.String()))
	}
	return synod.Errorf(400, synod.CodeInvalidInput,
		"The node is older than Synod %s, and this service works only with %[1]s or newer: start the node with the service's release.", oldest.Release)
}

// recordLogStart notes that a node which was away continues after a snapshot.
func (a *Admission) recordLogStart(c *app.Context, id synod.NodeID, info tables.NodeInfo, start *uint64) error {
	if start == nil || *start == 0 || info.Status != tables.NodeTrusted || !a.Replica.Role().Leading {
		return nil
	}
	was, _, err := tables.GetJSON[uint64](c.Tx(), tables.NodeStarts, []byte(id))
	if err != nil || *start <= was {
		return err
	}
	return tables.PutJSON(c.Tx(), tables.NodeStarts, []byte(id), *start)
}

// awaitsStart reports whether a node has changed its snapshot, and tx does not have the new one yet; see From.
func (in *joinRequest) awaitsStart(tx app.Tx, id synod.NodeID) bool {
	if !in.SnapshotChanged || in.StartupSeqno == nil {
		return false
	}
	recorded, _, err := tables.GetJSON[uint64](tx, tables.NodeStarts, []byte(id))
	return err != nil || recorded != *in.StartupSeqno
}

// respondKnown tells a node that asked before how it stands.
func (a *Admission) respondKnown(c *app.Context, id synod.NodeID, info tables.NodeInfo, in *joinRequest) error {
	version, err := joinVersion(in.Synod)
	if err != nil {
		return err
	}
	out := Response{NodeStatus: info.Status, NodeID: id}
	switch info.Status {
	case tables.NodeRetired:
		return synod.Errorf(400, synod.CodeInvalidNodeState, "Joining node is not in expected state (%s).", info.Status)
	case tables.NodeTrusted:
		network, err := a.networkInfo(id, in)
		if err != nil {
			return err
		}
		if network == nil {
			out.NodeStatus = tables.NodePending
			break
		}
		row, _, err := tables.GetJSON[tables.RaftConfig](c.Tx(), tables.Raft, tables.UnitKey())
		if err != nil {
			return err
		}
		founder, err := consensus.RaftID(row.Founder)
		if err != nil {
			return err
		}
		out.NetworkInfo = network
		out.Synod = &Start{
			Version: version, Configuration: consensus.Founding(founder), Peers: a.Roster.Addresses(),
			Origin: synod.SeqNo(a.Origin.Load()),
		}
	}
	return c.JSON(out)
}

// joinVersion is the version of the response to a node.
func joinVersion(spoken *Versions) (int, error) {
	if spoken == nil {
		return 0, synod.Errorf(400, synod.CodeInvalidInput, "The request has no field synod: only nodes that run Synod can join this service.")
	}
	version, ok := SpokenJoins.Agree(*spoken)
	if !ok {
		return 0, synod.Errorf(400, synod.CodeInvalidInput,
			"The node supports versions %d to %d of the join protocol, this service %d to %d: upgrade one release at a time.",
			spoken.Oldest, spoken.Newest, SpokenJoins.Oldest, SpokenJoins.Newest)
	}
	return version, nil
}

// networkInfo returns the service's secrets for a trusted node, or nil until the trust is
// committed.
func (a *Admission) networkInfo(id synod.NodeID, in *joinRequest) (*networkInfo, error) {
	tx := a.Store.BeginCompacted()
	defer tx.Release()
	if in.awaitsStart(tx, id) {
		return nil, nil
	}
	keys, err := a.gate.Release(tx, id)
	if keys == nil {
		return nil, err
	}
	service, _, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	if err != nil {
		return nil, err
	}
	endorsed, _ := tx.Get(tables.NodeEndorsedCertificates, []byte(id))
	issuer, subject := a.SignedAs()
	return &networkInfo{
		Keys: *keys, PublicOnly: keys.Recovery != nil, LastRecoveredSignedIdx: a.Origin.Load() - 1,
		ServiceStatus: string(service.Status), EndorsedCertificate: string(endorsed),
		COSESignaturesConfig: joinSignatures{Issuer: issuer, Subject: subject},
	}, nil
}

const (
	// joinRequestMax bounds what a new node may say of itself, in bytes: it stays in the
	// ledger, and anybody who reaches the interface may ask.
	joinRequestMax = 64 << 10
	// pendingMax and pendingBytesMax bound the nodes that wait for members' votes, for the
	// same reason, and since anybody may ask for a list of them.
	pendingMax      = 1000
	pendingBytesMax = 4 << 20
	// makeRoomEvery is how often one of them makes room for another once it is full.
	makeRoomEvery = 5 * time.Minute
)

// admit adds a new node.
func (a *Admission) admit(c *app.Context, id synod.NodeID, cert *x509.Certificate, in *joinRequest) error {
	if size := len(c.Request.Body); size > joinRequestMax {
		return synod.Errorf(413, synod.CodeRequestBodyTooLarge, "The join request has %d bytes; the maximum is %d: shorten node_data.", size, joinRequestMax)
	}
	if err := checkAddress(c.Tx(), in.NodeInfoNetwork.NodeToNodeInterface.PublishedAddress); err != nil {
		return err
	}
	if err := checkRaftID(c.Tx(), id); err != nil {
		return err
	}
	claims, accepted, err := a.JoinPolicy.CheckEvidence(c.Context(), c.Tx(), cert.PublicKey, in.QuoteInfo, in.Statement)
	if core.RefusesMeasurement(err) && in.QuoteInfo.OnHardware() {
		a.Refused.add(id, in.QuoteInfo)
	}
	if err != nil {
		return core.WithExactText(err)
	}
	if err := checkCSR(cert, in.CertificateSigningRequest); err != nil {
		return err
	}
	if in.NodeInfoNetwork.NodeToNodeInterface.PublishedAddress == "" { // evidence first, as in CCF
		return synod.Errorf(400, synod.CodeInvalidInput, "node_info_network.node_to_node_interface.published_address is missing.")
	}
	if _, err := joinVersion(in.Synod); err != nil {
		return err
	}
	if err := custody.CheckEncryptionKey([]byte(in.PublicEncryptionKey)); err != nil {
		return synod.Errorf(400, synod.CodeInvalidInput, "public_encryption_key is not a usable key: %s", err)
	}
	public, err := identity.PublicKeyPEM(cert.PublicKey)
	if err != nil {
		return err
	}
	service, _, err := tables.GetJSON[tables.ServiceInfo](c.Tx(), tables.Service, tables.UnitKey())
	if err != nil {
		return err
	}
	info := tables.NodeInfo{
		CertificateSigningRequest: in.CertificateSigningRequest, CodeDigest: hex.EncodeToString(claims.Measurement),
		EncryptionPubKey: in.PublicEncryptionKey, NodeData: in.NodeData, PublicKey: public, QuoteInfo: in.QuoteInfo,
		NodeToNodeInterface: in.NodeInfoNetwork.NodeToNodeInterface, RPCInterfaces: in.NodeInfoNetwork.RPCInterfaces,
		Status: tables.NodePending, WillLocallySealLedgerSecrets: in.NodeInfoNetwork.WillLocallySealLedgerSecrets,
	}
	notOpen := service.Status == tables.ServiceOpening || service.Status == tables.ServiceRecovering
	if notOpen && a.trustsAtOnce(c, id, cert, in) && a.gate.Admits(id, in.QuoteInfo) == nil {
		info.Status = tables.NodeTrusted
		from, _ := a.gate.LedgerSecrets().Latest()
		info.LedgerSecretSeqno = new(uint64(from))
	}
	if info.Status == tables.NodePending {
		if err := a.makeRoom(c.Tx(), id, len(c.Request.Body)); err != nil {
			return err
		}
	}
	if err := recordNode(c.Tx(), []byte(id), &info, in, accepted); err != nil {
		return err
	}
	if info.Status == tables.NodeTrusted {
		days := int(cert.NotAfter.Sub(cert.NotBefore).Hours()+23) / 24
		endorsed, err := a.gate.Certify(c.Tx(), in.CertificateSigningRequest, cert.NotBefore, days)
		if err != nil {
			return synod.Errorf(400, synod.CodeInvalidInput, "certificate_signing_request cannot be endorsed: %s", err)
		}
		c.Tx().Put(tables.NodeEndorsedCertificates, []byte(id), []byte(endorsed))
	}
	a.pending.asks(id)
	return c.JSON(Response{NodeStatus: tables.NodePending, NodeID: id})
}

// recordNode writes the rows of a new node. accepted may be nil.
func recordNode(tx app.Tx, id []byte, info *tables.NodeInfo, in *joinRequest, accepted *tables.NodeStatement) error {
	forgetRemoved(tx)
	if in.Reader {
		if err := tables.PutJSON(tx, tables.NodeReaders, id, true); err != nil {
			return err
		}
	}
	if start := in.StartupSeqno; start != nil && *start > 0 {
		if err := tables.PutJSON(tx, tables.NodeStarts, id, *start); err != nil {
			return err
		}
	}
	if accepted != nil {
		if err := tables.PutJSON(tx, tables.NodeStatements, id, accepted); err != nil {
			return err
		}
	}
	return tables.PutJSON(tx, tables.Nodes, id, *info)
}

// forgetRemoved deletes the rows about removed nodes from the tables that members may not write.
func forgetRemoved(tx app.Tx) {
	for _, table := range []string{tables.NodeStarts, tables.NodeStatements, tables.NodeReaders} {
		var gone [][]byte
		tx.ForEach(table, func(id, _ []byte) bool {
			if !tx.Has(tables.Nodes, id) {
				gone = append(gone, bytes.Clone(id))
			}
			return true
		})
		for _, id := range gone {
			tx.Delete(table, id)
		}
	}
}

// checkAddress refuses a node that would be mistaken for another. One that only waits does
// not count: anybody could keep a node out by its address.
func checkAddress(tx app.Tx, address string) error {
	if address == "" {
		return nil // refused for that, later
	}
	var err error
	tx.ForEach(tables.Nodes, func(id, row []byte) bool {
		if !bytes.Contains(row, []byte(address)) {
			return true // spares reading the records of all pending nodes
		}
		var info tables.NodeInfo
		err = json.Unmarshal(row, &info)
		if err == nil && info.Status == tables.NodeTrusted && info.NodeToNodeInterface.PublishedAddress == address {
			err = synod.Errorf(400, synod.CodeNodeAlreadyExists,
				"A node with the same published node address %s already exists (node id: %s).", address, string(id))
		}
		return err == nil
	})
	return err
}

// madeRoom is for whom another node made room last, and when.
type madeRoom struct {
	id synod.NodeID
	at time.Time
}

// makeRoom finds room for one more node to wait. Once it is full, now and then one that
// waits, whichever, has to go: it asks again by itself, and whoever fills the room keeps
// nobody out for good.
func (a *Admission) makeRoom(tx app.Tx, id synod.NodeID, size int) error {
	count, held := 0, size
	var keys [][]byte
	tx.ForEach(tables.Nodes, func(key, row []byte) bool {
		if isPendingRow(row) {
			count, held = count+1, held+len(row)
			keys = append(keys, key)
		}
		return true
	})
	if count < pendingMax && held <= pendingBytesMax {
		return nil
	}
	last, now := a.madeRoom.Load(), time.Now()
	if last == nil || last.id == id || now.Sub(last.at) >= makeRoomEvery {
		for _, i := range rand.Perm(len(keys)) { //nolint:gosec // hides nothing
			row, _ := tx.Get(tables.Nodes, keys[i])
			var info tables.NodeInfo
			if (held-len(row) > pendingBytesMax && len(row) < size) || json.Unmarshal(row, &info) != nil || info.Status != tables.NodePending {
				continue
			}
			tx.Delete(tables.Nodes, keys[i])
			a.madeRoom.Store(&madeRoom{id, now}) // the same node may have to try again
			return nil
		}
	}
	return synod.Errorf(503, synod.CodeInvalidNodeState,
		"Too many nodes (%d) wait for members to trust them. Members can remove pending nodes; otherwise one is removed every %d minutes. Retry later.",
		count, int(makeRoomEvery.Minutes()))
}

// isPendingRow says whether a node's row may be of one that waits, without reading all of it.
func isPendingRow(row []byte) bool {
	return bytes.Contains(row, []byte(`"status":"`+string(tables.NodePending)+`"`))
}

// checkRaftID refuses a node whose name in consensus was used before. If it is another's,
// that is no accident: names are the first bytes of a hash. If it is its own, members have
// removed it, and others must go on telling it from those who take part.
func checkRaftID(tx app.Tx, id synod.NodeID) error {
	name, err := consensus.RaftID(id)
	if err != nil {
		return synod.Errorf(400, synod.CodeInvalidInput, "%s: restart the node, which makes a new key.", err)
	}
	row, _, err := tables.GetJSON[tables.RaftConfig](tx, tables.Raft, tables.UnitKey())
	if err != nil {
		return err
	}
	for other, taken := range row.Nodes {
		switch {
		case taken != name:
		case other == id:
			return synod.Errorf(400, synod.CodeInvalidNodeState, "This node was part of the service and was removed: restart it, which makes a new key.")
		default:
			return synod.Errorf(400, synod.CodeNodeAlreadyExists, "The node ID has the same first bytes as that of node %s: restart the node, which makes a new key.", string(other))
		}
	}
	return nil
}

// checkCSR makes sure that the certificate request is for the key that the
// node proved to have.
func checkCSR(cert *x509.Certificate, text string) error {
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return synod.Errorf(400, synod.CodeInvalidInput, "certificate_signing_request is not PEM.")
	}
	csr, err := x509.ParseCertificateRequest(block.Bytes)
	if err != nil {
		return synod.Errorf(400, synod.CodeInvalidInput, "certificate_signing_request cannot be read: %s", err)
	}
	if !bytes.Equal(csr.RawSubjectPublicKeyInfo, cert.RawSubjectPublicKeyInfo) {
		return synod.Errorf(400, synod.CodeCSRPublicKeyInvalid, "Public key in CSR does not match TLS client identity.")
	}
	return nil
}

package recoveries

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"io"
	"net/http"
	"path"
	"strconv"
	"strings"
	"sync/atomic"

	"synod"
	"synod/client"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/govwire"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/store/sharekey"
	"synod/internal/store/tables"
	"synod/receipt"
)

type object = map[string]any

// Node is a mock that shows one moment of a service. Without an anchor, it is recovering, and waits for shares.
type Node struct {
	Key                 string
	WithholdsJoinPolicy bool
	// Alter may change a response. A nil body is a 404.
	Alter func(path string, body any) any

	scene      *Scene
	guest      *simulated.Guest
	founding   founding.Answer
	messages   [][]byte
	joinPolicy *attest.Policy
	gotShare   atomic.Bool
}

// Certificate returns that of the service, in PEM.
func (n *Node) Certificate() string { return services[n.Key].cert }

// TakeShare reports whether the node has been able to read the member's share since the last call.
func (n *Node) TakeShare() bool { return n.gotShare.Swap(false) }

// ServeHTTP responds to what members' front ends ask. It verifies no signature.
func (n *Node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body := n.respond(r)
	if n.Alter != nil {
		body = n.Alter(r.URL.Path, body)
	}
	if body == nil {
		w.WriteHeader(http.StatusNotFound)
		body = object{"error": object{"code": synod.CodeResourceNotFound, "message": "the mock lacks " + r.URL.Path}}
	}
	if n.founding.Anchor != nil {
		w.Header().Set("x-ms-ccf-transaction-id", n.founding.Anchor.Committed.String())
	}
	_ = json.NewEncoder(w).Encode(body) // the client reports a broken connection
}

// pathOf drops the version of the API.
func pathOf(target string) string {
	route, _, _ := strings.Cut(target, "?")
	return route
}

func (n *Node) respond(r *http.Request) any {
	switch r.URL.Path {
	case "/node/network":
		return object{"service_status": n.status(), "service_certificate": n.Certificate()}
	case "/node/founding":
		answer := n.founding
		answer.Earlier = founding.After(answer.Earlier, r.URL.Query().Get("after"))
		return answer
	case "/node/tx":
		return object{"status": synod.TxCommitted}
	case pathOf(govwire.PathSuccessions):
		return object{"value": append([][]byte{}, n.messages...)}
	case pathOf(govwire.PathMembers):
		return object{"value": n.members()}
	case pathOf(govwire.PathInfo):
		return object{"configuration": object{"recoveryThreshold": 2}}
	case pathOf(govwire.PathKeepers):
		return object{"value": []object{}}
	case "/gov/members/keepers:set", "/gov/members/keepers:report":
		return object{}
	case pathOf(govwire.PathProposals):
		return object{"value": []object{{"proposalId": ProposalID, "proposalState": n.proposalState()}}}
	case "/gov/members/proposals/" + ProposalID:
		return object{"proposalId": ProposalID, "proposalState": n.proposalState()}
	}
	if n.founding.Anchor == nil {
		return n.respondRecovering(r)
	}
	return n.respondOpen(r)
}

func (n *Node) status() tables.ServiceStatus {
	if n.founding.Anchor == nil {
		return tables.ServiceWaitingForRecoveryShares
	}
	return tables.ServiceOpen
}

func (n *Node) proposalState() tables.ProposalState {
	if n.founding.Anchor == nil {
		return n.scene.result
	}
	return tables.ProposalOpen
}

func (n *Node) members() []object {
	_, public := EncryptionKey()
	own := object{"memberId": MemberID, "status": tables.MemberActive, "certificate": Member.CertPEM, "publicEncryptionKey": public}
	if n.scene.hasKeeper {
		own["keeper"] = object{"key": keyY}
	}
	if n.scene.Known.Hosts == nil {
		return []object{own}
	}
	operator := object{"memberId": identity.MemberIDOf(host.CertDER), "status": tables.MemberActive, "certificate": host.CertPEM, "memberData": object{"is_operator": true}}
	return []object{own, operator}
}

func (n *Node) respondOpen(r *http.Request) any {
	seqno := func(name string) uint64 {
		number, _ := strconv.ParseUint(r.URL.Query().Get(name), 10, 64) // a missing one is 0
		return number
	}
	committed := n.founding.Anchor.Committed
	switch r.URL.Path {
	case "/node/commit":
		return object{"transaction_id": committed}
	case "/node/watch":
		return founding.Watch{Root: n.root(), Anchor: *n.founding.Anchor, Written: map[string]map[string]synod.SeqNo{founding.GroupJoinPolicy: {}}}
	case "/node/root":
		return object{"root": n.root(), "proof": n.proof(seqno("since"), uint64(committed.SeqNo))}
	case "/node/consistency":
		return object{"proof": n.proof(seqno("from"), seqno("to"))}
	case "/gov/service/transactions/commit":
		return object{"transactionId": committed}
	case pathOf(govwire.PathJoinPolicy):
		if n.WithholdsJoinPolicy {
			return nil
		}
		return n.joinPolicy
	case "/node/attestations/self":
		return n.attestation()
	case "/node/attestations", "/node/quotes":
		return object{path.Base(r.URL.Path): []object{n.attestation()}}
	case "/node/key_holders":
		record := testkit.Must(json.Marshal(founding.Record{Ceiling: true}))
		digest := founding.ForCaller.Digest(testkit.Must(hex.DecodeString(r.URL.Query().Get("nonce"))), n.Key, record)
		return founding.SignedRecord{Record: record, Signature: testkit.Must(ecdsa.SignASN1(rand.Reader, services[n.Key].nodeKey, digest[:]))}
	}
	return nil
}

// tree has equal leaves, so each history extends all shorter ones.
func (n *Node) tree() *merkle.Tree {
	tree := merkle.New()
	for tree.MaxIndex()+1 < uint64(n.founding.Anchor.Committed.SeqNo) {
		tree.Append(merkle.Hash{})
	}
	return tree
}

func (n *Node) root() *receipt.SignedRoot {
	root := &receipt.SignedRoot{TxID: n.founding.Anchor.Committed, Root: n.tree().Root()}
	root.Signature = testkit.Must(cose.SignLedger(services[n.Key].key, cose.LedgerSignature{TxID: root.TxID, KID: n.Key}, root.Root))
	return root
}

func (n *Node) proof(from, to uint64) receipt.ConsistencyProof {
	proof, _ := n.tree().Consistency(from, to) // there is none from 0
	return receipt.ConsistencyProof(proof)
}

func (n *Node) nodeID() attest.ReportData {
	return testkit.Must(attest.ReportDataOf(services[n.Key].nodeKey.Public()))
}

func (n *Node) attestation() object {
	id := n.nodeID()
	q := quote(n.guest, id)
	return object{"node_id": hex.EncodeToString(id[:]), "format": q.Format, "raw": q.Quote, "endorsements": q.Endorsements}
}

func (n *Node) respondRecovering(r *http.Request) any {
	switch r.URL.Path {
	case pathOf(govwire.PathJoinPolicy):
		if n.joinPolicy == nil {
			return nil
		}
		return n.joinPolicy
	case "/node/recovery":
		holders := map[synod.MemberID]bool{MemberID: n.gotShare.Load(), "other": false}
		return client.Recovery{NodeState: "PartOfPublicNetwork", Status: string(n.status()), Count: 1, After: n.scene.Previous.Last, Threshold: 2, Members: holders}
	case "/node/recovery/share_key":
		own := services[n.Key]
		offer := testkit.Must(sharekey.NewOffer(shareKey.PublicKey().Bytes(), own.nodeKey, own.nodeCert, quote(n.guest, n.nodeID())))
		return testkit.Must(offer, offer.SignShares(own.nodeKey, map[synod.MemberID]tables.Bytes{MemberID: n.scene.share().encrypted}))
	case "/gov/recovery/encrypted-shares/" + string(MemberID):
		return object{"encryptedShare": n.scene.share().encrypted}
	case "/gov/recovery/members/" + string(MemberID) + ":recover":
		n.gotShare.Store(bytes.Equal(readShare(r), n.scene.share().plain))
		return object{"submittedCount": 1, "recoveryThreshold": 2, "message": "1/2 recovery shares successfully submitted"}
	}
	return nil
}

func readShare(r *http.Request) []byte {
	message := testkit.Must(cose.Parse(testkit.Must(io.ReadAll(r.Body))))
	var sent struct{ Share, EncryptedShare []byte }
	err := json.Unmarshal(message.Payload, &sent)
	if err != nil || sent.EncryptedShare == nil {
		return sent.Share
	}
	return testkit.Must(sharekey.Open(shareKey, MemberID, sent.EncryptedShare))
}

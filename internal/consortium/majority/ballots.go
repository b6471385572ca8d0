package majority

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/sha256"
	"crypto/x509"
	"maps"
	"slices"
	"strings"

	"synod"
	"synod/internal/base/reason"
	"synod/internal/base/sha256hex"
	"synod/internal/consortium/tally"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/govwire/proposals"
	"synod/internal/store/tables"
)

// Limits of State.Open, above what a node allows three members. The oldest proposals are dropped first.
const (
	openMax      = 1000
	openBytesMax = 256 << 20
)

// rootSearchMax is the number of states before a proposal that are searched for the one in its ID. While the
// constitution checks a large proposal, a busy service commits more than ten thousand transactions a second.
const rootSearchMax = 100_000

// rootSearchGrowth times the roots that were searched are asked for next. So an idle service is asked for only one.
const rootSearchGrowth = 16

// NoteRequests takes the proposals and ballots of a transaction whose other writes are in the rows already.
func (j *Judge) NoteRequests(seqno synod.SeqNo, writes []Write) {
	tx := decode(writes)
	j.noteRequest(seqno, tx)
	j.close(seqno, tx)
}

func decode(writes []Write) *proposals.Transaction {
	var tx proposals.Transaction
	for _, w := range writes {
		if !w.Deleted {
			tx.AddReadable(w.Map, w.Key, w.Value)
		}
	}
	return &tx
}

// noteRequest remembers a proposal or a ballot that a member has signed with its own key. So keepers never count.
func (j *Judge) noteRequest(seqno synod.SeqNo, tx *proposals.Transaction) {
	request := tx.Cause()
	id, signed := strings.ToLower(request.Header.ProposalID), request.Message
	isProposal := request.Header.MsgType == cose.MsgProposal
	if isProposal {
		for created, body := range tx.Bodies {
			id, signed = created, cose.AttachProposal(request.Message, body)
		}
	}
	message := j.verify(request, signed)
	isOwn := j.Member != nil && request.Member == identity.MemberIDOf(j.Member.Raw)
	p := j.Open[id]
	switch {
	case message == nil:
	case isProposal && p == nil:
		j.open(id, &Proposal{Text: message.Payload, Signature: message.Signature, Made: seqno, After: j.LastWrite, Supported: isOwn})
	case request.Header.MsgType == cose.MsgBallot && (p != nil || isOwn):
		if p == nil {
			p = &Proposal{}
			j.open(id, p)
		}
		p.noteBallot(request.Member, message.Payload, isOwn)
	}
}

// verify returns nil unless a member has signed a request, and for this service: members also vote in copies.
func (j *Judge) verify(request proposals.Request, signed []byte) *cose.Message {
	cert := j.certificateOf(request.Member)
	header := request.Header
	mustName := header.HasService || (j.Hardware && header.MsgType == cose.MsgBallot)
	if cert == nil || !strings.EqualFold(header.KID, string(request.Member)) || (mustName && !slices.Contains(j.Keys, header.Service)) {
		return nil
	}
	key, canSign := cert.PublicKey.(*ecdsa.PublicKey)
	message, err := cose.ParseRecorded(signed)
	if err != nil || !canSign || message.Verify(key, nil) != nil {
		return nil
	}
	return message
}

// certificateOf returns nil for a stranger. It compares the ID, or one key could vote under several.
func (j *Judge) certificateOf(member synod.MemberID) *x509.Certificate {
	if j.Member != nil && member == identity.MemberIDOf(j.Member.Raw) {
		return j.Member
	}
	text, _ := j.Rows.Get(tables.MemberCerts, []byte(member))
	cert, err := identity.ParseCertPEM(text)
	if err != nil || identity.MemberIDOf(cert.Raw) != member {
		return nil
	}
	return cert
}

func (p *Proposal) noteBallot(member synod.MemberID, payload []byte, isOwn bool) {
	script, _ := reason.ScriptOf(payload)
	side, only := tally.SideOf(script)
	if side == tally.Against && !slices.Contains(p.No, member) {
		p.No = append(p.No, member)
	}
	if only != "" && p.Text != nil && only != sha256hex.Sum(p.Text) {
		side = tally.Against
	}
	if side == tally.For && !slices.Contains(p.Yes, member) {
		p.Yes = append(p.Yes, member)
	}
	if isOwn {
		p.Supported = side != tally.Against
	}
}

func (s *State) open(id string, p *Proposal) {
	if s.Open == nil {
		s.Open = map[string]*Proposal{}
	}
	oldestFirst := slices.SortedFunc(maps.Keys(s.Open), func(a, b string) int { return cmp.Compare(s.Open[a].Made, s.Open[b].Made) })
	size := len(p.Text)
	for _, other := range s.Open {
		size += len(other.Text)
	}
	for _, oldest := range oldestFirst {
		if len(s.Open) < openMax && size <= openBytesMax {
			break
		}
		size -= len(s.Open[oldest].Text)
		delete(s.Open, oldest)
	}
	s.Open[id] = p
}

// close forgets the proposals that a transaction has decided or dropped.
func (s *State) close(seqno synod.SeqNo, tx *proposals.Transaction) {
	for id, info := range tx.Infos {
		s.LastWrite = max(s.LastWrite, seqno)
		if info.State != tables.ProposalOpen {
			delete(s.Open, id)
			s.Unread = slices.DeleteFunc(s.Unread, func(unread string) bool { return unread == id })
		}
	}
}

// readLate takes the signatures of a proposal in State.Unread, which a transaction accepts. It takes no other
// proposal: the service could show one as open that has counted before.
func (j *Judge) readLate(id string, seqno synod.SeqNo, writes []Write) error {
	needsVote := func(w Write) bool { return groupOf(w.Map) != "" || w.Map == tables.Seats }
	isWanted := j.AllDecisions || slices.ContainsFunc(writes, needsVote)
	if !isWanted || !slices.Contains(j.Unread, id) {
		return nil
	}
	open, err := j.OpenBefore(seqno)
	if err == nil && open[id] != nil {
		j.open(id, open[id])
	}
	return err
}

// isBound reports whether an ID is that of a proposal's signature, at a root of this history.
//
// A node reads all open proposals while it makes one, so the state in the ID has each earlier write to them. An
// older root therefore belongs to a proposal that is shown a second time.
func (j *Judge) isBound(id string, p *Proposal) (bool, error) {
	start := min(p.Made, cmp.Or(j.Searched[id], p.Made))
	found, skipped, err := j.search(id, p, start, rootSearchGrowth, j.Searched)
	if found || err != nil {
		return found, err
	}
	delete(j.Searched, id) // another node may claim other roots
	if !skipped {
		return false, nil
	}
	// A host can falsify what its node claims, so a refusal needs the proof of each root.
	found, _, err = j.search(id, p, p.Made, 0, nil)
	return found, err
}

// search looks for the root in an ID from a size downwards, and reports whether it has skipped any without a proof.
// With a growth of 0, it takes no claims.
func (j *Judge) search(id string, p *Proposal, start, growth synod.SeqNo, position Searches) (found, skipped bool, err error) {
	digest := sha256.Sum256(p.Signature)
	isInID := func(root [32]byte) bool { return sha256hex.Sum(slices.Concat(root[:], digest[:])) == id }
	skipped = start < p.Made
	var claimed [][32]byte // the roots from size downwards. They can only spare requests: a match needs its proof
	for size := start; size > p.After && p.Made-size < rootSearchMax; size-- {
		if growth > 0 && len(claimed) > 0 && !isInID(claimed[0]) {
			claimed = claimed[1:]
			skipped = true
			continue
		}
		position.note(id, size)
		root, earlier, err := j.RootAt(size, growth*(p.Made-size))
		if err != nil {
			return false, skipped, err
		}
		if isInID(root) {
			return true, skipped, nil
		}
		claimed = earlier
	}
	return false, skipped, nil
}

// Searches has the size at which the search for a proposal's root goes on, by ID. It outlasts a poll that fails,
// and need not be trusted: a wrong size can only make a search longer.
type Searches map[string]synod.SeqNo

func (s Searches) note(id string, size synod.SeqNo) {
	if s != nil && (len(s) < openMax || s[id] != 0) {
		s[id] = size
	}
}

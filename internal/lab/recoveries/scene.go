package recoveries

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"strings"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/recovery"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/cose/cosetest"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

const cpuid = "00a00f11"

var (
	hostData    = strings.Repeat("00", 32)
	goodCode    = fmt.Sprintf("%x", [48]byte{})
	removedCode = fmt.Sprintf("%x", [48]byte{1})
)

// Founder is the first node of a recovery. Without a guest, it is virtual.
type Founder struct {
	founding.Statement
	guest  *simulated.Guest
	signer string // the key that signs the statement in place of its own, or ""
}

// Scene is an honest recovery from the key A to the key B, until a row changes it.
type Scene struct {
	*Founder // of the first recovery
	// Seen is the member's state of A, and a part of Known.
	Seen  *recovery.Seen
	Known recovery.Known
	// Keeper is what Review gets of the member's keeper. It may be nil.
	Keeper *delegation.Keeper

	hardware  bool
	shareOf   string   // the key that the member's share names
	before    *Founder // the recovery that has made A, or nil
	later     []*Founder
	policy    *evidence.Policy
	payloads  [][]byte
	hasKeeper bool                 // that has sent no report
	proposal  string               // for which the member has voted
	result    tables.ProposalState // of that, at the recovering node
	// LedgerPolicy is the join policy that the recovering node shows, or nil.
	LedgerPolicy *attest.Policy
	// JoinPolicy is the one at the member's last act, or nil. former is one that it has read before, or nil.
	JoinPolicy, former *attest.Policy
	// shown has the join policies that the member has read under later keys.
	shown map[string]*attest.Policy
	// lifted has the names of the bans that the member has lifted.
	lifted []string
}

func tx(seqno synod.SeqNo) synod.TxID { return synod.TxID{View: 2, SeqNo: seqno} }

func digests() founding.Digests {
	return founding.Digests{Constitution: "c", Members: "m", JoinPolicy: "j", Rules: "r", Application: "a", Users: "u", Shares: "s", Access: "t"}
}

func newFounder(hardware bool, lost, key string, last synod.SeqNo) *Founder {
	f := &Founder{Statement: founding.Statement{
		Version: founding.Version, Kind: founding.Recovery, ServiceKey: key, ShareKey: shareKey.PublicKey().Bytes(),
		TwinsOnly: true, Ceiling: hardware, Tables: digests(),
		Previous: &founding.Previous{ServiceKey: lost, Last: tx(last), ViewStarts: []synod.SeqNo{1, 1}},
	}}
	if hardware {
		f.guest = &simulated.Guest{}
	}
	return f
}

// NewScene returns an honest recovery.
func NewScene(hardware bool) *Scene {
	anchor := &founding.Anchor{ServiceKey: keyA, Committed: tx(10), Tables: digests(), Hardware: hardware}
	s := &Scene{Founder: newFounder(hardware, keyA, keyB, 10), Seen: &recovery.Seen{Anchor: anchor}, hardware: hardware, shareOf: keyA, result: tables.ProposalOpen}
	s.Known = recovery.Known{
		Key: keyA, Seen: map[string]*recovery.Seen{keyA: s.Seen},
		Hosts: []string{identity.ServiceKID(host.Key.Public())}, Members: []synod.MemberID{MemberID},
	}
	if !hardware {
		s.vouch(keyA, keyB)
		return s
	}
	s.policy = &evidence.Policy{SNP: &evidence.SNP{
		Code: evidence.Code{HostData: []evidence.Value{{Value: hostData}}, Measurements: []evidence.Value{{Value: goodCode}, {Value: removedCode}}},
		TCB:  []evidence.TCB{{CPUID: cpuid, MinimumTCB: firmware("db18000000000004")}},
	}}
	s.JoinPolicy, s.LedgerPolicy, s.shown = admit(goodCode), admit(goodCode), map[string]*attest.Policy{}
	return s
}

func firmware(version string) snp.MinimumTCB {
	return testkit.Must(snp.ParseMinimumTCB(cpuid, version))
}

// admit returns a join policy for one measurement.
func admit(code string) *attest.Policy {
	return &attest.Policy{SNP: attest.SNPPolicy{
		HostData: map[string]string{hostData: ""}, Measurements: []string{code}, TCBVersions: map[string]snp.MinimumTCB{cpuid: firmware("db18000000000004")},
	}}
}

func admitBoth() *attest.Policy {
	p := admit(goodCode)
	p.SNP.Measurements = []string{goodCode, removedCode}
	return p
}

// Ban returns a join policy without the code of an honest node.
func Ban() *attest.Policy { return admit(removedCode) }

// Again adds an honest recovery from B to C, after B has opened. Changes of the first come before it.
func (s *Scene) Again() *Founder {
	next := newFounder(s.hardware, keyB, keyC, 30)
	next.Tables.Shares = "reissued"
	next.Previous.Statements = []string{founding.Digest(s.row().Statement)}
	s.later = append(s.later, next)
	s.vouch(keyB, keyC)
	return next
}

// MarkAsCopy adds a member's statement that B is a copy.
func (s *Scene) MarkAsCopy() { s.payloads = append(s.payloads, recovery.CopyMark(keyB)) }

func (s *Scene) vouch(lost, key string) {
	s.payloads = append(s.payloads, testkit.Must(delegation.Vouch(testkit.Must(x509.ParseCertificate(host.CertDER)), lost, key)))
}

func (s *Scene) allowVirtual() {
	s.policy.Virtual = &evidence.Code{HostData: []evidence.Value{{Value: hostData}}, Measurements: []evidence.Value{{Value: attest.VirtualMeasurement}}}
}

func (s *Scene) cut() { s.Previous.Last = tx(6) }

func (s *Scene) vote() { s.voteFor(Proposal) }

func (s *Scene) voteFor(proposal string) {
	s.proposal = proposal
	s.Seen.Votes = []recovery.Vote{*recovery.VoteFor(ProposalID, []byte(proposal), nil)}
}

// rekey gives the recovered ledger new shares, and these links. The member has seen the link "seen".
func (s *Scene) rekey(links ...string) {
	s.Seen.Anchor.Link = sha256hex.Sum([]byte("seen"))
	s.Tables.Shares = "x"
	for _, link := range links {
		s.Previous.Links = append(s.Previous.Links, []byte(link))
	}
}

func (s *Scene) voteAndPass() {
	s.vote()
	s.Tables.Users = "x"
	s.result = tables.ProposalAccepted
}

// stayAway lets the other members sign the recovery to B, and change the users there.
func (s *Scene) stayAway() {
	s.Again().Tables.Users = "x"
	s.Known.Key = keyB
}

// BanOtherCode lets the member see a ban of code that no node here has.
func (s *Scene) BanOtherCode() { s.former = admitBoth() }

// RunOtherCode gives the first recovery code that only the member's policy allows.
func (s *Scene) RunOtherCode() { s.guest.Measurement[0] = 1 }

func (s *Scene) useRemovedCode() {
	s.RunOtherCode()
	s.Tables.JoinPolicy = "x"
	s.LedgerPolicy.SNP.Measurements = []string{goodCode, removedCode}
}

// follow lets the member see a key replaced, and returns its state of the successor.
func (s *Scene) follow(key, successor string) *recovery.Seen {
	s.Known.Seen[key].ReplacedBy = successor
	since := max(s.Known.Seen[key].Committed.SeqNo, 10) + 1
	latest := &founding.Anchor{ServiceKey: successor, Statement: "of " + successor, Since: since, Committed: tx(since + 4), Tables: digests()}
	s.Known.Seen[successor] = &recovery.Seen{Committed: latest.Committed, Latest: latest}
	return s.Known.Seen[successor]
}

// readLater lets the member read the lost service after its last act, and returns the digests that it has seen there.
func (s *Scene) readLater(seqno synod.SeqNo) *founding.Digests {
	latest := *s.Seen.Anchor
	latest.Committed = tx(seqno)
	s.Seen.Committed, s.Seen.Latest = latest.Committed, &latest
	return &latest.Tables
}

func (f *Founder) row() *tables.Founding {
	text := testkit.Must(json.Marshal(f.Statement))
	row := &tables.Founding{Statement: text, Evidence: quote(f.guest, founding.ReportData(text))}
	own := services[f.ServiceKey]
	if own != nil {
		row.ServiceKey = testkit.Must(identity.PublicKeyDER(own.key.Public()))
		signer := cmp.Or(services[f.signer], own)
		row.Signature = testkit.Must(ecdsa.SignASN1(rand.Reader, signer.key, founding.SignedDigest(text)))
	}
	return row
}

// offered returns the key of the recovering service, and its founding statements.
func (s *Scene) offered() (string, founding.Answer) {
	key := keyB
	answer := founding.Answer{Current: s.row()}
	if s.before != nil {
		answer.Earlier = append(answer.Earlier, s.before.row())
	}
	for _, f := range s.later {
		key = f.ServiceKey
		answer.Earlier = append(answer.Earlier, answer.Current)
		answer.Current = f.row()
	}
	return key, answer
}

func (s *Scene) messages() [][]byte {
	var messages [][]byte
	for _, payload := range s.payloads {
		messages = append(messages, signed(host, payload))
	}
	return messages
}

func signed(by *identity.Participant, payload []byte) []byte {
	return testkit.Must(cosetest.SignGov(by.Key, string(identity.MemberIDOf(by.CertDER)), cose.GovHeader{MsgType: cose.MsgSuccession, CreatedAt: 1}, payload))
}

// baselineOf returns what the member's visits have made of the join policies.
func (s *Scene) baselineOf(key string) recovery.Baseline {
	var b recovery.Baseline
	if key != keyA && s.shown[key] == nil {
		return b
	}
	for _, policy := range []*attest.Policy{s.former, s.JoinPolicy} {
		if policy != nil {
			b.See(policy, digests().JoinPolicy)
		}
	}
	if s.Seen.Anchor != nil && s.Seen.Anchor.Hardware {
		b.Begin(s.Seen.Anchor.Tables)
	}
	for _, vote := range s.Seen.Votes {
		b.Vote(vote)
	}
	if key != keyA {
		b.See(s.shown[key], "of "+key)
	}
	for _, name := range s.lifted {
		testkit.Must(0, recovery.Lift(name, &b))
	}
	return b
}

// Shows lets the member read a join policy under a later key.
func (s *Scene) Shows(key string, policy *attest.Policy) {
	s.Known.Seen[key] = cmp.Or(s.Known.Seen[key], &recovery.Seen{})
	s.shown[key] = policy
}

// Review passes the scene to the review, without a front end.
func (s *Scene) Review() *recovery.Verdict {
	key, answer := s.offered()
	return s.judge(s.offerOf(key, &answer))
}

func (s *Scene) offerOf(key string, answer *founding.Answer) *recovery.Offer {
	offer := recovery.NewOffer(key, answer, s.messages())
	offer.Proposals = map[string]tables.ProposalState{ProposalID: s.result}
	offer.JoinPolicy = s.LedgerPolicy
	if s.hasKeeper {
		offer.Keepers = []delegation.Keeper{{Member: MemberID, State: delegation.Silent}}
	}
	if s.Keeper != nil {
		offer.Keepers = []delegation.Keeper{*s.Keeper}
	}
	return offer
}

func (s *Scene) judge(offer *recovery.Offer) *recovery.Verdict {
	known := s.Known
	err := known.Recall(offer, func(key string) (*recovery.Seen, error) {
		seen := *cmp.Or(s.Known.Seen[key], &recovery.Seen{})
		if s.Known.Seen[key] != nil && !seen.Baseline.IsKnown() {
			seen.Baseline = s.baselineOf(key)
		}
		return &seen, nil
	})
	return recovery.Review(offer, testkit.Must(known, err), evidence.Options{Policy: s.policy, Roots: Roots()})
}

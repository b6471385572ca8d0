package recoveries

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// Proposal is the one for which the member votes in some rows. It stays open.
const Proposal = `{"actions":[{"name":"remove_user"}]}`

// BanProposal removes the code of an honest node.
var BanProposal = `{"actions":[{"name":"remove_snp_measurement","args":{"measurement":"` + goodCode + `"}}]}`

// ProposalID is that of Proposal.
var ProposalID = strings.Repeat("7", 64)

// Story is a row as a front end meets it.
type Story struct {
	Row
	// Policy is the member's own. It is nil if that names no code.
	Policy *evidence.Policy
	// Named says that the member has the new key from a source that it trusts.
	Named bool
	// HostCertificate is of the member who may vouch for a virtual node.
	HostCertificate string

	// First is the lost service when the member makes its trust file.
	First      *Node
	Visits     []Visit
	Recovering *Node
}

// Visit is a contact of the member with an open service.
type Visit struct {
	*Node
	// Acts says that the member signs something there. Else it only reads.
	Acts bool
	// VotesFor is the proposal that gets the member's yes there, or "".
	VotesFor string
}

// Stories returns the rows that a front end can have, and logs why it lacks the others.
func Stories(t *testing.T, front FrontEnd) []*Story {
	t.Helper()
	var first, others []Row
	for _, row := range Table() {
		if slices.Contains(inCI, row.String()) {
			first = append(first, row)
		} else {
			others = append(others, row)
		}
	}
	if len(first) != len(inCI) {
		t.Fatalf("inCI has %d names, but the table has %d rows with these: correct the names", len(inCI), len(first))
	}
	rows := slices.Concat(first, others)
	var stories []*Story
	for _, row := range rows[:tier.Size(t, "recoveries", len(first), len(rows))] {
		why := row.Lacks[front]
		if why != "" {
			t.Logf("not played: %s: %s", row, why)
			continue
		}
		stories = append(stories, row.Story())
	}
	return stories
}

// Story returns the visits after which a front end has to know what the row's scene says that the member knows.
func (r Row) Story() *Story {
	s := r.Scene()
	story := &Story{Row: r, Policy: s.policy, Named: s.Known.Named, HostCertificate: host.CertPEM}
	if s.Known.Hosts == nil {
		story.HostCertificate = Member.CertPEM // a keeper must name somebody, and this member vouches for nothing
	}
	seen := digests()
	if s.Seen.Anchor != nil {
		seen = s.Seen.Anchor.Tables
	}
	story.First = s.open(keyA, tx(4), seen)
	switch {
	case s.Known.Seen == nil:
	case s.Seen.Anchor == nil:
		story.Visits = []Visit{{Node: s.open(keyA, tx(10), seen)}}
	default:
		last := s.open(keyA, s.Seen.Anchor.Committed, seen)
		last.founding.Anchor.Link = s.Seen.Anchor.Link
		story.Visits = append(s.beforeBans(), Visit{Node: last, Acts: true, VotesFor: s.proposal})
	}
	if !s.Seen.Committed.IsZero() {
		if s.Seen.Latest != nil {
			seen = s.Seen.Latest.Tables
		}
		story.Visits = append(story.Visits, Visit{Node: s.open(keyA, s.Seen.Committed, seen)})
	}
	story.Visits = append(story.Visits, s.successors()...)

	key, answer := s.offered()
	story.Recovering = &Node{Key: key, scene: s, founding: answer, messages: s.messages(), guest: s.guest, joinPolicy: s.LedgerPolicy}
	return story
}

func (s *Scene) open(key string, committed synod.TxID, tables founding.Digests) *Node {
	n := &Node{Key: key, scene: s, guest: newFounder(s.hardware, "", "", 0).guest}
	n.founding.Anchor = &founding.Anchor{Version: founding.AnchorVersion, ServiceKey: key, Committed: committed, Hardware: s.hardware, Tables: tables}
	seen := cmp.Or(s.Known.Seen[key], s.Seen)
	n.WithholdsJoinPolicy = seen.JoinPolicyOutdated
	n.joinPolicy = cmp.Or(s.shown[key], s.JoinPolicy, &attest.Policy{})
	return n
}

// beforeBans returns a visit for the former join policy.
func (s *Scene) beforeBans() []Visit {
	if s.former == nil {
		return nil
	}
	tables := digests()
	tables.JoinPolicy = "former"
	n := s.open(keyA, tx(8), tables)
	n.joinPolicy = s.former
	return []Visit{{Node: n}}
}

// successors returns a visit to each service that has replaced A, with the member's signatures from another machine.
func (s *Scene) successors() []Visit {
	var visits []Visit
	before := s.open(keyA, tx(10), digests())
	for key := s.Seen.ReplacedBy; key != ""; key = s.Known.Seen[key].ReplacedBy {
		last := before.founding.Anchor.Committed
		tables := digests()
		tables.JoinPolicy = "of " + key
		founder := newFounder(s.hardware, before.Key, key, last.SeqNo)
		n := s.open(key, s.Known.Seen[key].Committed, tables)
		if before.founding.Current != nil {
			n.founding.Earlier = append(slices.Clone(before.founding.Earlier), before.founding.Current)
			founder.Previous.Statements = []string{before.founding.Anchor.Statement}
		}
		n.founding.Current = founder.row()
		n.founding.Anchor.Statement = founding.Digest(n.founding.Current.Statement)
		n.founding.Anchor.Since = last.SeqNo + 1
		statement := succession.Statement{
			Kind: succession.KindSuccession, Signer: testkit.Must(x509.MarshalPKIXPublicKey(Member.Key.Public())),
			Service: services[key].der, Root: n.root(), OldKey: before.Key, LastKept: last,
		}
		n.messages = append(slices.Clone(before.messages), signed(Member, testkit.Must(statement.Encode())))
		visits = append(visits, Visit{Node: n})
		before = n
	}
	return visits
}

// String names a row.
func (r Row) String() string {
	if r.Hardware {
		return fmt.Sprintf("%s (hardware)", r.Name)
	}
	return fmt.Sprintf("%s (virtual)", r.Name)
}

// Scene returns the row's scene.
func (r Row) Scene() *Scene {
	s := NewScene(r.Hardware)
	r.change(s)
	return s
}

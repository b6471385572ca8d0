package readers

import (
	"encoding/json"
	"errors"
	"fmt"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/govwire"
	"synod/internal/store/tables"
)

// State is the present state of a service, as far as it decides who can read.
type State struct {
	Members   []Member `json:"members"`
	Threshold int      `json:"threshold"`
	// Opening reports that the service has never been open, so that shares are still to be issued.
	Opening bool `json:"opening,omitempty"`
	// Nodes has the evidence format of each trusted node.
	Nodes []attest.Format `json:"nodes"`
	// Sealing reports that the node says that sealed resume is allowed. False rules nothing out.
	Sealing bool `json:"sealing,omitempty"`

	deniesSealing bool // the node says that sealed resume is not allowed now
}

// Member is what an audit record stores of a govwire.Member.
type Member struct {
	ID            synod.MemberID      `json:"memberId"`
	Status        tables.MemberStatus `json:"status"`
	Data          json.RawMessage     `json:"memberData"`
	EncryptionKey string              `json:"publicEncryptionKey"` // PEM
	Role          tables.RecoveryRole `json:"recoveryRole"`
}

// ReadState reads the state from a node. get decodes the JSON response to a GET request into out.
func ReadState(get func(path string, out any) error) (*State, error) {
	var members govwire.List[govwire.Member]
	err := get(govwire.PathMembers, &members)
	if err != nil {
		return nil, fmt.Errorf("read the members: %w", err)
	}
	var info govwire.Info
	err = get(govwire.PathInfo, &info)
	if err != nil {
		return nil, fmt.Errorf("read the recovery threshold: %w", err)
	}
	if info.Configuration == nil {
		return nil, errors.New("the node does not show the recovery threshold")
	}
	var nodes struct {
		Quotes []struct{ Format attest.Format }
	}
	if err := get("/node/quotes", &nodes); err != nil {
		return nil, fmt.Errorf("read the evidence of the nodes: %w", err)
	}
	s := &State{Members: []Member{}, Threshold: info.Threshold(), Opening: info.Status == tables.ServiceOpening}
	var sealing struct{ Allowed bool }
	err = get("/node/sealing", &sealing) // CCF and early releases lack the route
	s.Sealing = err == nil && sealing.Allowed
	s.deniesSealing = err == nil && !sealing.Allowed
	for _, m := range members.Value {
		s.Members = append(s.Members, Member{ID: m.ID, Status: m.Status, Data: m.Data, EncryptionKey: m.EncryptionKey, Role: m.Role})
	}
	for _, node := range nodes.Quotes {
		s.Nodes = append(s.Nodes, node.Format)
	}
	return s, nil
}

// Record returns a record without a past. why says why the history was not read.
func (s *State) Record(why string) *Record {
	r := &Record{Threshold: s.Threshold, Opening: s.Opening, Sealing: period{Now: s.Sealing}}
	r.Doubt("only the present state was read, so earlier shares, keys and nodes are missing: " + why)
	for _, m := range s.Members {
		r.setMember(m.ID, tables.MemberInfo{MemberData: m.Data, RecoveryRole: m.Role, Status: m.Status})
		if m.EncryptionKey != "" {
			r.setKey(m.ID, Fingerprint([]byte(m.EncryptionKey)))
		}
	}
	if !s.Opening {
		r.Issues = []issue{r.expectedIssue(member.isActive)}
	}
	for _, format := range s.Nodes {
		r.noteNode(format, true)
	}
	return r
}

package readers

import (
	"cmp"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"slices"
	"strings"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

const (
	// sizeMax bounds the members, keys and shares of a Record together.
	sizeMax = 100_000
	// doubtsMax is how many doubts are kept. One is enough to make an answer incomplete.
	doubtsMax = 5
)

// Tables returns the tables whose writes Record.Apply needs.
func Tables() []string {
	return []string{
		tables.Service, tables.ServiceConfiguration, tables.Members, tables.MemberEncryptionKeys, tables.Shares,
		tables.HistoricalLedgerSecret, tables.Nodes, tables.VirtualMeasurements, tables.SealedResume, tables.NewShareHolders,
	}
}

// Write is one write of a transaction. It can be decoded from an event of a node's change feed.
type Write struct {
	Map        string
	Key, Value []byte
	Deleted    bool
}

// Record is what a ledger says about those who have had its secrets. The zero value is ready for the
// first transaction. The fields are exported only because the record of an audit stores them as JSON.
type Record struct {
	UpTo      synod.TxID                `json:"up_to,omitzero"`
	Doubts    []string                  `json:"doubts,omitempty"`
	Threshold int                       `json:"threshold"`
	Members   map[synod.MemberID]member `json:"members"` // also former ones
	Keys      []Key                     `json:"keys"`
	Issues    []issue                   `json:"issues"` // oldest first
	// OperatorGroups has each group that an operator member has ever been in.
	OperatorGroups []string `json:"operator_groups,omitempty"`

	// The next three last until a recovery, because a node keeps the service's key when it leaves,
	// and a host keeps sealed files.
	VirtualNodes period `json:"virtual_nodes,omitzero"`
	OtherNodes   period `json:"other_nodes,omitzero"` // with evidence that Synod cannot check
	Sealing      period `json:"sealing,omitzero"`

	VirtualAllowed period `json:"virtual_allowed,omitzero"` // by the join policy
	// Opening reports that the service has never been open, so that its constitution can still allow sealing without a vote.
	Opening bool `json:"opening,omitempty"`

	certificate         string      // of the service
	secretFrom          synod.SeqNo // first transaction under the present ledger secret
	sealingAllowed      bool
	sealingRuledOut     bool // see ExpectSealing
	virtualMeasurements map[string]bool
}

// period is the time for which something was true.
type period struct {
	Now  bool        `json:"now,omitempty"`
	Last synod.SeqNo `json:"last,omitempty"` // if not Now: the last such transaction, or 0 for never
}

// set records whether it is true from a transaction on.
func (p *period) set(now bool, at synod.SeqNo) {
	if p.Now && !now {
		p.Last = at - 1
	}
	p.Now = now
}

type member struct {
	Name   string              `json:"name,omitempty"`
	Group  string              `json:"group,omitempty"`
	Status tables.MemberStatus `json:"status,omitempty"` // "" for a former member
	Role   tables.RecoveryRole `json:"role,omitempty"`
	Key    string              `json:"key,omitempty"` // fingerprint
	// Raises says that its activation raises the threshold.
	Raises bool `json:"raises,omitempty"`
	// Operator stays set when a proposal removes the mark, because the same party still has the keys.
	Operator bool `json:"operator,omitempty"`
	// Visible is when applications saw it as a member. The policy member_cert also accepts one that is not active.
	Visible period `json:"visible,omitzero"`
}

// isHost goes by the name that the host of a seat gets. No verdict depends on it.
func (m member) isHost() bool { return m.Operator && strings.HasPrefix(m.Name, tables.HostNamePrefix) }

// Fingerprint returns the SHA-256 of an encryption key's DER, in hex. Like a node, it uses the
// first PEM block.
func Fingerprint(publicPEM []byte) string {
	block, _ := pem.Decode(publicPEM)
	if block == nil {
		return sha256hex.Sum(publicPEM) // no node can encrypt a share for it
	}
	return sha256hex.Sum(block.Bytes)
}

// Doubt records why the record may be incomplete or false. Its answer then rules nothing out.
func (r *Record) Doubt(why string) {
	if len(r.Doubts) < doubtsMax {
		r.Doubts = append(slices.Clip(r.Doubts), cut(why, sentenceMax))
	}
}

func (r *Record) size() int {
	size := len(r.Members) + len(r.Keys) + len(r.Issues) + len(r.OperatorGroups) + len(r.virtualMeasurements)
	for _, set := range r.Issues {
		size += len(set.Holders)
	}
	return size
}

// Apply adds a transaction. The caller passes, in order, at least each one that writes to one of Tables.
func (r *Record) Apply(id synod.TxID, writes []Write) {
	if r.UpTo.IsZero() && id.SeqNo != 1 {
		r.Doubt(fmt.Sprintf("the transactions before %s were not read", id))
	}
	if id.SeqNo <= r.UpTo.SeqNo {
		r.Doubt(fmt.Sprintf("transaction %s came after %s", id, r.UpTo))
	}
	r.UpTo = id
	wanted := Tables()
	if !slices.ContainsFunc(writes, func(w Write) bool { return slices.Contains(wanted, w.Map) }) || r.size() > sizeMax {
		return
	}
	before := maps.Clone(r.Members)
	each := func(table string, apply func(Write) error) {
		for _, w := range writes {
			if w.Map != table {
				continue
			}
			if err := apply(w); err != nil {
				r.Doubt(fmt.Sprintf("%s in transaction %s cannot be read: %v", table, id, err))
			}
		}
	}
	each(tables.Service, r.applyService) // before the nodes, which belong to the new service
	each(tables.Nodes, r.applyNode)
	each(tables.VirtualMeasurements, r.applyVirtualMeasurement)
	each(tables.SealedResume, r.applySealing)
	each(tables.ServiceConfiguration, r.applyConfiguration)
	each(tables.Members, r.applyMember)
	each(tables.MemberEncryptionKeys, r.applyKey)
	each(tables.NewShareHolders, r.applyNewHolder)
	each(tables.HistoricalLedgerSecret, r.applySecret) // before the shares, which belong to the new secret
	each(tables.Shares, func(w Write) error { return r.applyShares(w, before) })
}

// Reach records that no further transaction up to id has written to Tables.
func (r *Record) Reach(id synod.TxID) {
	if id.SeqNo > r.UpTo.SeqNo {
		r.Apply(id, nil)
	}
}

func (r *Record) applyService(w Write) error {
	var row struct {
		Cert   string
		Status tables.ServiceStatus
	}
	if err := json.Unmarshal(w.Value, &row); err != nil {
		return err
	}
	if _, err := identity.ParseCertPEM([]byte(row.Cert)); err != nil {
		return err
	}
	if !identity.SameKey(r.certificate, row.Cert) {
		r.VirtualNodes.set(false, r.UpTo.SeqNo)
		r.OtherNodes.set(false, r.UpTo.SeqNo)
		r.Sealing.set(r.sealingAllowed, r.UpTo.SeqNo)
	}
	r.certificate = row.Cert
	r.Opening = row.Status == tables.ServiceOpening
	return nil
}

func (r *Record) applyNode(w Write) error {
	if w.Deleted {
		return nil
	}
	var node tables.NodeInfo
	if err := json.Unmarshal(w.Value, &node); err != nil {
		return err
	}
	if node.Status == tables.NodePending || node.Status == tables.NodeRetired {
		return nil // it has no secret yet, or was noted when it was trusted
	}
	r.noteNode(attest.Format(node.QuoteInfo.Format), len(node.QuoteInfo.Quote) > 0)
	return nil
}

// noteNode records a node that has the secrets. Virtual nodes of early CCF name SGX, but have no evidence.
func (r *Record) noteNode(format attest.Format, hasEvidence bool) {
	switch {
	case format == attest.FormatVirtual || !hasEvidence:
		r.VirtualNodes.Now = true
	case !format.IsHardware():
		r.OtherNodes.Now = true
	}
}

func (r *Record) applyVirtualMeasurement(w Write) error {
	if r.virtualMeasurements == nil {
		r.virtualMeasurements = map[string]bool{}
	}
	if w.Deleted {
		delete(r.virtualMeasurements, sha256hex.Sum(w.Key))
	} else {
		r.virtualMeasurements[sha256hex.Sum(w.Key)] = true
	}
	r.VirtualAllowed.set(len(r.virtualMeasurements) > 0, r.UpTo.SeqNo)
	return nil
}

func (r *Record) applySealing(w Write) error {
	var row tables.SealedResumePolicy
	if !w.Deleted {
		if err := json.Unmarshal(w.Value, &row); err != nil {
			return err
		}
	}
	r.sealingAllowed = row.Allowed
	r.Sealing.Now = r.Sealing.Now || row.Allowed
	return nil
}

func (r *Record) applyConfiguration(w Write) error {
	var row tables.ServiceConfig
	if err := json.Unmarshal(w.Value, &row); err != nil {
		return err
	}
	r.Threshold = int(min(row.RecoveryThreshold, sizeMax)) //nolint:gosec // bounded
	return nil
}

func (r *Record) applyMember(w Write) error {
	id := synod.MemberID(w.Key)
	if w.Deleted {
		m := r.Members[id]
		m.Status = ""
		m.Visible.set(false, r.UpTo.SeqNo)
		r.putMember(id, m)
		return nil
	}
	var info tables.MemberInfo
	if err := json.Unmarshal(w.Value, &info); err != nil {
		return err
	}
	r.setMember(id, info)
	return nil
}

func (r *Record) setMember(id synod.MemberID, info tables.MemberInfo) {
	var data struct{ Identifier, Name, Group string }
	_ = json.Unmarshal(info.MemberData, &data) //nolint:errcheck // the data can be any JSON
	m := r.Members[id]
	m.Name = cut(cmp.Or(data.Identifier, data.Name, m.Name), nameMax)
	m.Group = cut(data.Group, nameMax)
	m.Status = cmp.Or(info.Status, tables.MemberAccepted)
	m.Role = info.RecoveryRole
	m.Operator = m.Operator || tables.IsOperator(info.MemberData)
	if m.Operator && m.Group != "" && !slices.Contains(r.OperatorGroups, m.Group) {
		r.OperatorGroups = append(r.OperatorGroups, m.Group)
	}
	m.Visible.set(!tables.HiddenFromApplications(info.MemberData), r.UpTo.SeqNo)
	r.putMember(id, m)
}

func (r *Record) putMember(id synod.MemberID, m member) {
	if r.Members == nil {
		r.Members = map[synod.MemberID]member{}
	}
	r.Members[id] = m
}

func (r *Record) applyKey(w Write) error {
	if w.Deleted {
		r.setKey(synod.MemberID(w.Key), "")
	} else {
		r.setKey(synod.MemberID(w.Key), Fingerprint(w.Value))
	}
	return nil
}

// setKey records a member's encryption key, or that it has none.
func (r *Record) setKey(id synod.MemberID, fingerprint string) {
	m := r.Members[id]
	if m.Key == fingerprint {
		return
	}
	if m.Key != "" {
		for i, key := range r.Keys {
			if key.Member == id && key.Until == 0 {
				r.Keys[i].Until = r.UpTo.SeqNo
			}
		}
	}
	if fingerprint != "" {
		r.Keys = append(r.Keys, Key{Fingerprint: fingerprint, Member: id, From: r.UpTo.SeqNo})
	}
	m.Key = fingerprint
	r.putMember(id, m)
}

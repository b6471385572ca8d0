package audit

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"synod"
	"synod/internal/base/reason"
	"synod/internal/base/sha256hex"
	"synod/internal/consortium/readers"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/govwire/proposals"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

const (
	// historyMax bounds the feed, and eventMax one of its transactions, in bytes.
	historyMax = 512 << 20
	eventMax   = 64 << 20
	// rowMax bounds a certificate, an endorsement, a ballot and a member's data, in bytes.
	rowMax = 64 << 10
	// actionsMax is how many names of a proposal's actions are kept.
	actionsMax = 20
)

// joinTables say which nodes may join.
var joinTables = []string{
	tables.VirtualHostData, tables.VirtualMeasurements, tables.SNPHostData, tables.SNPMeasurements,
	tables.SNPUVMEndorsements, tables.SNPTCBVersions, tables.SNPChips, tables.SNPPlatformFlags, tables.NodeJoinPolicy,
	tables.TDXHostData, tables.TDXMeasurements, tables.TDXMinimumTCB, tables.TDXGracePeriod, tables.AzureCVMHostData, tables.AzureCVMMeasurements,
}

var otherTables = []string{
	tables.Service, tables.ServiceEndorsement, tables.MemberCerts, tables.Members, tables.Nodes, tables.Constitution,
	tables.Modules, tables.Endpoints, tables.Proposals, tables.ProposalsInfo, tables.COSEHistory,
}

// History is what remains of all transactions of governance, for the present state. Nodes list only
// the last closed proposal, but their change feed has all.
type History struct {
	UpTo         synod.TxID                `json:"up_to"`
	Services     []service                 `json:"services"`     // oldest first
	Endorsements []tables.COSEEndorsement  `json:"endorsements"` // oldest first
	Members      map[synod.MemberID]member `json:"members"`      // also former ones
	// Rows has the rows of joinTables and the trusted nodes, by table and key.
	Rows         map[string]map[string]change `json:"rows"`
	Constitution change                       `json:"constitution"`
	Application  change                       `json:"application"`
	Proposals    map[string]proposal          `json:"proposals"` // those of the changes
	// Readers is nil in a record of 0.3.0.
	Readers *readers.Record `json:"readers,omitempty"`
	// Unchecked counts the endorsements of a second identity, which Endorsements leaves out.
	Unchecked int `json:"unchecked_endorsements,omitempty"`
}

// change is the transaction that has set a value.
type change struct {
	Digest   string     `json:"digest,omitempty"`
	TxID     synod.TxID `json:"transaction_id,omitzero"`
	Proposal string     `json:"proposal,omitempty"` // the one that this transaction accepted
	Start    bool       `json:"start,omitempty"`    // the transaction started or recovered the service
}

type service struct {
	Certificate string     `json:"certificate"`
	Since       synod.TxID `json:"since,omitzero"`
}

type member struct {
	Certificate string `json:"certificate"`
	Name        string `json:"name,omitempty"`
}

type proposal struct {
	Proposer synod.MemberID            `json:"proposer"`
	Actions  []string                  `json:"actions"`
	Reason   reason.Reason             `json:"reason,omitzero"`
	Votes    map[synod.MemberID]bool   `json:"votes"`
	Ballots  map[synod.MemberID][]byte `json:"ballots"` // COSE_Sign1
}

// write is app.ChangedValue.
type write = readers.Write

// fetchHistory reads the node's change feed from the first transaction up to a committed one.
func fetchHistory(ctx context.Context, node Node, upTo synod.TxID) (*History, error) {
	if upTo.IsZero() {
		return nil, errors.New("this interface does not serve /node/commit")
	}
	wanted := slices.Concat(joinTables, otherTables, readers.Tables())
	slices.Sort(wanted)
	wanted = slices.Compact(wanted) // a node takes at most 32 names
	path := "/node/changes?since=start&maps=" + strings.Join(wanted, ",")
	status, body, err := open(ctx, node, path)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	if status != statusOK {
		text, _ := io.ReadAll(io.LimitReader(body, rowMax))
		g := evidence.Gatherer{Responses: map[string]evidence.Response{"/node/changes": {Status: status, Body: text}}}
		_, err := g.Get("/node/changes")
		return nil, fmt.Errorf("the node does not serve its change feed from the start: %w", err)
	}
	h, err := readHistory(body, upTo)
	if err != nil && ctx.Err() != nil {
		return nil, fmt.Errorf("the time limit ended before the node had read its ledger up to %s", upTo)
	}
	return h, err
}

// replay is a History in the making.
type replay struct {
	History
	app map[string]map[string]string // digests of the rows of Modules and Endpoints
}

// readHistory reads server-sent events up to a transaction. A part of a history would name the
// wrong proposals, so it is an error.
func readHistory(feed io.Reader, upTo synod.TxID) (*History, error) {
	r := &replay{
		History: History{Members: map[synod.MemberID]member{}, Rows: map[string]map[string]change{}, Proposals: map[string]proposal{}},
		app:     map[string]map[string]string{tables.Modules: {}, tables.Endpoints: {}},
	}
	r.Readers = &readers.Record{}
	limited := &io.LimitedReader{R: feed, N: historyMax}
	lines := bufio.NewScanner(limited)
	lines.Buffer(nil, eventMax)
	for lines.Scan() {
		var err error
		switch name, value, _ := bytes.Cut(lines.Bytes(), []byte(": ")); {
		case string(name) == "id":
			r.UpTo, err = synod.ParseTxID(string(value))
		case string(name) == "data":
			var event struct{ Writes []write }
			if err = json.Unmarshal(value, &event); err == nil {
				err = r.apply(event.Writes)
			}
		case len(lines.Bytes()) == 0 && r.UpTo.SeqNo >= upTo.SeqNo:
			r.prune()
			r.Readers.Reach(r.UpTo)
			return &r.History, nil
		}
		if err != nil {
			return nil, fmt.Errorf("the change feed is malformed at %s: %w", r.UpTo, err)
		}
	}
	if limited.N == 0 || errors.Is(lines.Err(), bufio.ErrTooLong) {
		return nil, fmt.Errorf("the change feed has more than %d MiB, or a transaction of more than %d MiB", historyMax>>20, eventMax>>20)
	}
	return nil, fmt.Errorf("the change feed ended before %s: the node may lack older ledger files", upTo)
}

// apply applies one transaction: first what says who decided, then what was decided.
func (r *replay) apply(writes []write) error {
	r.Readers.Apply(r.UpTo, writes)
	accepted, err := r.applyProposals(writes)
	if err != nil {
		return err
	}
	by := change{TxID: r.UpTo, Proposal: accepted}
	for _, w := range writes {
		if err := r.applyIdentity(w, &by); err != nil {
			return fmt.Errorf("%.80s: %w", w.Map, err)
		}
	}
	changed := false
	for _, w := range writes {
		key := string(w.Key)
		switch {
		case w.Map == tables.Constitution:
			var text string
			if !w.Deleted && json.Unmarshal(w.Value, &text) != nil {
				return errors.New("the constitution is no text")
			}
			r.Constitution.set(founding.ConstitutionDigest(text), by)
		case w.Map == tables.Nodes:
			var node struct{ Status tables.NodeStatus }
			w.Deleted = json.Unmarshal(w.Value, &node) != nil || node.Status != tables.NodeTrusted
			w.Value = nil // later writes do not change who admitted the node
			r.setRow(w, by)
		case slices.Contains(joinTables, w.Map):
			r.setRow(w, by)
		case r.app[w.Map] != nil:
			rows, digest := r.app[w.Map], sha256hex.Sum(w.Value)
			before := rows[key]
			rows[key] = digest
			if w.Deleted {
				delete(rows, key)
			}
			changed = changed || rows[key] != before
		}
	}
	if changed {
		r.Application, r.Application.Digest = by, modulesDigest(r.app[tables.Modules])
	}
	return nil
}

// set records a new value. To write the same value again introduces nothing.
func (c *change) set(digest string, by change) {
	if c.Digest != digest {
		*c, c.Digest = by, digest
	}
}

func (r *replay) setRow(w write, by change) {
	if w.Deleted {
		delete(r.Rows[w.Map], string(w.Key))
		return
	}
	if r.Rows[w.Map] == nil {
		r.Rows[w.Map] = map[string]change{}
	}
	row := r.Rows[w.Map][string(w.Key)]
	row.set(sha256hex.Sum(w.Value), by)
	r.Rows[w.Map][string(w.Key)] = row
}

// modulesDigest identifies modules, given the digest of each by its name.
func modulesDigest(modules map[string]string) string {
	var lines []string
	for name, digest := range modules {
		lines = append(lines, fmt.Sprintf("%q %s", strings.TrimPrefix(name, "/"), digest))
	}
	slices.Sort(lines)
	return sha256hex.Sum([]byte(strings.Join(lines, "\n")))
}

// applyIdentity applies a write about the service's identity or a member, and notes in by what it
// says about its transaction.
func (r *replay) applyIdentity(w write, by *change) error {
	if w.Deleted {
		return nil
	}
	if w.Map == tables.ServiceEndorsement && !bytes.Equal(w.Key, tables.UnitKey()) {
		r.Unchecked++
		return nil
	}
	if len(w.Value) > rowMax && (w.Map == tables.ServiceEndorsement || w.Map == tables.MemberCerts) {
		return fmt.Errorf("a row of %d bytes", len(w.Value))
	}
	id := synod.MemberID(w.Key)
	switch w.Map {
	case tables.Service:
		var row tables.ServiceInfo
		if err := json.Unmarshal(w.Value, &row); err != nil {
			return err
		}
		if last := len(r.Services) - 1; last >= 0 && identity.SameKey(r.Services[last].Certificate, row.Cert) {
			r.Services[last].Certificate = row.Cert // perhaps renewed
		} else {
			r.Services, by.Start = append(r.Services, service{row.Cert, r.UpTo}), true
		}
	case tables.ServiceEndorsement:
		r.Endorsements = append(r.Endorsements, tables.COSEEndorsement{})
		return json.Unmarshal(w.Value, &r.Endorsements[len(r.Endorsements)-1])
	case tables.MemberCerts:
		r.Members[id] = member{string(bytes.TrimRight(w.Value, "\x00")), r.Members[id].Name}
	case tables.Members:
		r.Members[id] = member{r.Members[id].Certificate, nameIn(w.Value)}
	}
	return nil
}

// applyProposals applies what a transaction says about proposals, and returns the accepted one, or "".
func (r *replay) applyProposals(writes []write) (string, error) {
	var decoded proposals.Transaction
	for _, w := range writes {
		if w.Deleted || (w.Map == tables.COSEHistory && len(w.Value) > rowMax) {
			continue
		}
		if err := decoded.Add(w.Map, w.Key, w.Value); err != nil {
			return "", fmt.Errorf("%s: %w", w.Map, err)
		}
	}
	for id, body := range decoded.Bodies {
		r.keepBody(id, body)
	}
	for _, request := range decoded.Requests {
		r.keepBallot(request)
	}
	if id := decoded.Accepted; id != "" {
		p := r.Proposals[id]
		p.Proposer = decoded.Infos[id].ProposerID
		p.Votes = decoded.Infos[id].FinalVotes
		r.Proposals[id] = p
	}
	return decoded.Accepted, nil
}

// keepBody keeps only a proposal's reason and the names of its actions: a body can be a whole application.
func (r *replay) keepBody(id string, body []byte) {
	actions, _ := tables.ProposedActions(body) //nolint:errcheck // a constitution may accept proposals of another form
	p := r.Proposals[id]
	p.Reason = reason.Of(body)
	for _, action := range actions {
		if name := shortName(action.Name); len(p.Actions) < actionsMax && !slices.Contains(p.Actions, name) {
			p.Actions = append(p.Actions, name)
		}
	}
	r.Proposals[id] = p
}

// keepBallot keeps a member's signed request if it is a ballot. Without it, a vote is the service's word.
func (r *replay) keepBallot(request proposals.Request) {
	if request.Header.MsgType != cose.MsgBallot {
		return
	}
	p := r.Proposals[request.Header.ProposalID]
	if p.Ballots == nil {
		p.Ballots = map[synod.MemberID][]byte{}
	}
	p.Ballots[request.Member] = request.Message
	r.Proposals[request.Header.ProposalID] = p
}

// nameIn returns the name in a member's public data, or "".
func nameIn(row []byte) string {
	var info tables.MemberInfo
	if json.Unmarshal(row, &info) != nil {
		return ""
	}
	var data struct{ Identifier, Name, Owner string }
	_ = json.Unmarshal(info.MemberData, &data) //nolint:errcheck // the data can be any JSON
	name := cmp.Or(data.Identifier, data.Name, data.Owner)
	if name == "" && tables.IsOperator(info.MemberData) {
		return "operator"
	}
	return shortName(name)
}

// prune drops the proposals of which nothing is in force.
func (r *replay) prune() {
	used := map[string]bool{r.Constitution.Proposal: true, r.Application.Proposal: true}
	for _, rows := range r.Rows {
		for _, row := range rows {
			used[row.Proposal] = true
		}
	}
	maps.DeleteFunc(r.Proposals, func(id string, _ proposal) bool { return !used[id] })
}

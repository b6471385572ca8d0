package decisions

import (
	"bytes"
	"compress/flate"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"

	"synod"
	"synod/internal/base/reason"
	"synod/internal/crypto/cose"
	"synod/internal/govwire/displayname"
	"synod/internal/govwire/proposals"
	"synod/internal/member/propdiff"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Values of Event.What.
const (
	Proposed = "proposed"
	Voted    = "voted"
	Ended    = "ended"
)

// Values of Event.Vote.
const (
	For     = "for"
	Against = "against"
	Failed  = "failed" // the ballot's script failed
)

// writer writes one entry into the index.
type writer struct {
	ctx     context.Context
	tx      *sql.Tx
	network int64
	entry
	decoded proposals.Transaction
	request proposals.Request // zero if it is unknown
}

func (w *writer) run(query string, args ...any) error {
	_, err := w.tx.ExecContext(w.ctx, query, append([]any{w.network}, args...)...)
	return err
}

func (w *writer) writes(table string) []kv.Write {
	for _, m := range w.maps {
		if m.Name == table {
			return m.Writes
		}
	}
	return nil
}

// add indexes the entry. An accepted proposal can remove or rename members in this same entry, but it
// must be listed with the names and the number of voters from before. So the proposals are written
// first, while the index still has the old rows.
func (w *writer) add() error {
	for _, m := range w.maps {
		for _, row := range m.Writes {
			w.decoded.AddReadable(m.Name, row.Key, row.Value)
		}
	}
	w.request = w.decoded.Cause()
	for _, id := range slices.Sorted(maps.Keys(w.decoded.Infos)) {
		info := w.decoded.Infos[id]
		cause := ""
		if info.State == tables.ProposalDropped {
			cause = w.decoded.Accepted
		}
		if err := w.proposal(id, info, cause); err != nil {
			return err
		}
	}
	return w.rows(w.decoded.Accepted)
}

func (w *writer) proposal(id string, info tables.ProposalInfo, cause string) error {
	var state string
	err := w.tx.QueryRowContext(w.ctx, "SELECT state FROM proposals WHERE network = ? AND id = ?", w.network, id).Scan(&state)
	if errors.Is(err, sql.ErrNoRows) {
		state = string(tables.ProposalOpen)
		err = w.newProposal(id, info)
	}
	if err != nil {
		return err
	}
	for _, member := range slices.Sorted(maps.Keys(info.Ballots)) {
		if err := w.ballot(id, info, string(member)); err != nil {
			return err
		}
	}
	electorate, err := w.electorate(info.State == tables.ProposalOpen || len(info.Ballots) > 0)
	if err != nil {
		return err
	}
	voters, _ := electorate.Size(nil)
	if info.State == tables.ProposalOpen || state != string(tables.ProposalOpen) {
		return w.run("UPDATE proposals SET ballots = ?2, voters = CASE WHEN ended_seqno = 0 THEN ?3 ELSE voters END WHERE network = ?1 AND id = ?4", len(info.Ballots), voters, id)
	}
	err = w.storeTally(id, info, electorate)
	if err != nil {
		return err
	}
	votedFor, votedAgainst := countFinal(info.FinalVotes)
	failure := ""
	if info.Failure != nil {
		failure = info.Failure.Reason
	}
	err = w.run(`UPDATE proposals SET state = ?2, ballots = ?3, voted_for = ?4, voted_against = ?5, voters = ?6, ended_at = ?7, ended_seqno = ?8, reason = ?9
		WHERE network = ?1 AND id = ?10`, string(info.State), len(info.Ballots), votedFor, votedAgainst, voters, w.request.Header.CreatedAt, w.id.SeqNo, failure, id)
	if err != nil {
		return err
	}
	member, message := "", []byte(nil)
	if info.State == tables.ProposalWithdrawn {
		member, message = string(w.request.Member), w.request.Message
	}
	return w.event(id, Event{What: Ended, Member: member, State: string(info.State), Cause: cause, Message: message})
}

// countFinal counts final votes. Some services before CCF 6.0 do not store them: both numbers are then -1.
func countFinal[ID comparable](votes map[ID]bool) (votedFor, votedAgainst int) {
	if votes == nil {
		return -1, -1
	}
	for _, vote := range votes {
		if vote {
			votedFor++
		}
	}
	return votedFor, len(votes) - votedFor
}

func (w *writer) newProposal(id string, info tables.ProposalInfo) error {
	body := w.decoded.Bodies[id]
	title := "Proposal made before the first transaction that is here"
	if body != nil {
		names, err := w.names()
		if err != nil {
			return err
		}
		var constitution []byte
		if propdiff.HasOwnAction(body) {
			if constitution, err = w.state(tables.Constitution, string(tables.UnitKey())); err != nil {
				return err
			}
		}
		title, err = w.replacementTitle(body)
		if err != nil {
			return err
		}
		if title == "" {
			title = propdiff.DescribedInRow(constitution).Title(body, names)
		}
	}
	name, err := w.nameOf(string(info.ProposerID))
	if err != nil {
		return err
	}
	at := w.request.Header.CreatedAt
	if body == nil {
		at = 0
	}
	err = w.run(`INSERT INTO proposals (network, id, seqno, view, at, proposer, name, title, reason_title, state, ballots, voted_for, voted_against, voters, ended_at, ended_seqno, reason)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 0, -1, -1, 0, 0, 0, '')`,
		id, w.id.SeqNo, w.id.View, at, string(info.ProposerID), name, title, reason.Of(body).Title, string(tables.ProposalOpen))
	if err != nil || body == nil {
		return err
	}
	if err := w.markIfRoutine(id, string(info.ProposerID), body); err != nil {
		return err
	}
	return w.event(id, Event{What: Proposed, Member: string(info.ProposerID), Message: cose.AttachProposal(w.request.Message, body)})
}

// ballot records a new ballot, or the result of an earlier one.
func (w *writer) ballot(id string, info tables.ProposalInfo, member string) error {
	vote := ""
	if v, ok := info.FinalVotes[synod.MemberID(member)]; ok {
		vote = map[bool]string{true: For, false: Against}[v]
	}
	if _, ok := info.VoteFailures[synod.MemberID(member)]; ok {
		vote = Failed
	}
	result, err := w.tx.ExecContext(w.ctx, "UPDATE events SET vote = ? WHERE network = ? AND proposal = ? AND what = ? AND member = ?", vote, w.network, id, Voted, member)
	if err != nil {
		return err
	}
	if n, err := result.RowsAffected(); err != nil || n > 0 {
		return err
	}
	message := w.request.Message
	if member != string(w.request.Member) {
		message = nil
	}
	return w.event(id, Event{What: Voted, Member: member, Vote: vote, Message: message})
}

func (w *writer) event(proposal string, e Event) error {
	name, err := w.nameOf(e.Member)
	if err != nil {
		return err
	}
	return w.run("INSERT OR REPLACE INTO events (network, proposal, seqno, view, what, member, name, at, vote, state, cause, message) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
		proposal, w.id.SeqNo, w.id.View, e.What, e.Member, name, w.request.Header.CreatedAt, e.Vote, e.State, e.Cause, pack(e.Message))
}

// unlisted are tables whose changes say nothing to people, or which the events have.
var unlisted = []string{
	tables.Proposals, tables.ProposalsInfo, tables.COSEHistory, tables.COSERecentProposals, tables.GovHistory, tables.Suspensions,
	tables.ModulesBytecode, tables.ModulesVersion, tables.InterpreterFlush,
}

// rows stores the new rows, and what an accepted proposal changed.
func (w *writer) rows(accepted string) error {
	for _, m := range w.maps {
		if slices.Contains(unlisted, m.Name) {
			continue
		}
		write := func(key, value []byte) error {
			if accepted != "" {
				var old []byte
				err := w.tx.QueryRowContext(w.ctx, "SELECT value FROM state WHERE network = ? AND name = ? AND key = ?", w.network, m.Name, key).Scan(&old)
				if err != nil && !errors.Is(err, sql.ErrNoRows) {
					return err
				}
				if was, err := unpack(old); err != nil {
					return err
				} else if !bytes.Equal(was, value) || (old == nil) != (value == nil) {
					if err := w.run("INSERT OR REPLACE INTO changes (network, proposal, name, key, old, new) VALUES (?, ?, ?, ?, ?, ?)", accepted, m.Name, key, old, pack(value)); err != nil {
						return err
					}
				}
			}
			if value == nil {
				return w.run("DELETE FROM state WHERE network = ? AND name = ? AND key = ?", m.Name, key)
			}
			return w.run("INSERT OR REPLACE INTO state (network, name, key, value) VALUES (?, ?, ?, ?)", m.Name, key, pack(value))
		}
		for _, key := range m.Removes {
			if err := write(key, nil); err != nil {
				return err
			}
		}
		for _, row := range m.Writes {
			if err := write(row.Key, append([]byte{}, row.Value...)); err != nil { // never nil
				return err
			}
		}
	}
	return w.people()
}

// people keeps the names and certificates of members and users.
func (w *writer) people() error {
	for _, kind := range []struct{ certs, info string }{{tables.MemberCerts, tables.Members}, {tables.UserCerts, tables.Users}} {
		for _, row := range append(slices.Clone(w.writes(kind.certs)), w.writes(kind.info)...) {
			id := string(row.Key)
			cert, err := w.state(kind.certs, id)
			if err != nil {
				return err
			}
			info, err := w.state(kind.info, id)
			if err != nil {
				return err
			}
			if cert == nil {
				continue
			}
			var data struct {
				Member any `json:"member_data"`
				User   any `json:"user_data"`
			}
			_ = json.Unmarshal(info, &data) // without data, the certificate has the name
			if data.Member == nil {
				data.Member = data.User
			}
			cert = bytes.TrimRight(cert, "\x00")
			if err := w.run("INSERT OR REPLACE INTO people (network, id, name, certificate) VALUES (?, ?, ?, ?)", id, displayname.Of(data.Member, string(cert)), string(cert)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *writer) state(table, key string) ([]byte, error) {
	var value []byte
	err := w.tx.QueryRowContext(w.ctx, "SELECT value FROM state WHERE network = ? AND name = ? AND key = ?", w.network, table, []byte(key)).Scan(&value)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return unpack(value)
}

func (w *writer) nameOf(id string) (name string, err error) {
	err = w.tx.QueryRowContext(w.ctx, "SELECT name FROM people WHERE network = ? AND id = ?", w.network, id).Scan(&name)
	if errors.Is(err, sql.ErrNoRows) {
		err = nil
	}
	return name, err
}

func (w *writer) names() (map[string]string, error) {
	return names(w.ctx, w.tx, "SELECT id, name FROM people WHERE network = ?", w.network)
}

// pack compresses a value; nil stays nil.
func pack(b []byte) []byte {
	if b == nil {
		return nil
	}
	var out bytes.Buffer
	w, _ := flate.NewWriter(&out, flate.BestSpeed) // the level is valid
	_, _ = w.Write(b)                              // a buffer takes everything
	_ = w.Close()
	return out.Bytes()
}

func unpack(b []byte) ([]byte, error) {
	if b == nil {
		return nil, nil
	}
	out, err := io.ReadAll(flate.NewReader(bytes.NewReader(b)))
	if out == nil {
		out = []byte{}
	}
	return out, err
}

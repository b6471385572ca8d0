package hostile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// The findings of this search.
var (
	errSecondVote = errors.New("second vote")
	errUnvoted    = errors.New("change without votes")
)

// judgeSeats checks each committed entry of the present service's ledger. It goes by who has truly started
// each node, and not by what the table of seats says.
func (h *hosted) judgeSeats() error {
	if len(h.present) == 0 {
		return nil
	}
	entries, err := h.ledgerOf(h.furthest())
	if err != nil {
		return fmt.Errorf("%w: read the ledger: %w", errStuck, err)
	}
	store := kv.New()
	for _, e := range entries {
		writes := writesOf(e)
		before := store.Begin()
		check(store.Commit(writes, e.TxID))
		after := store.Begin()
		err = cmp.Or(h.judgeVoters(after), h.judgeWrites(before, after, writes))
		before.Release()
		after.Release()
		if err != nil {
			return fmt.Errorf("%w, at %s", err, e.TxID)
		}
	}
	return nil
}

// judgeVoters wants at most one voter of each host, from when members have voted to open the service. Until
// then, whoever has started or recovered it has all of its nodes.
func (h *hosted) judgeVoters(tx tables.Reader) error {
	status := unitRow[tables.ServiceInfo](tx, tables.Service).Status
	if status == tables.ServiceOpening || status == tables.ServiceRecovering {
		return nil
	}
	voterOf := map[int]synod.NodeID{}
	for _, id := range votersOf(tx) {
		host := h.hostOfNode[id]
		if voterOf[host] != "" {
			return fmt.Errorf("%w: host %d has the voters %s and %s", errSecondVote, host, voterOf[host], id)
		}
		voterOf[host] = id
		if infoOf(tx, id).RetiredCommitted {
			return fmt.Errorf("%w: %s votes, but its row says that it has left, so its seat can be filled", errSecondVote, id)
		}
	}
	return nil
}

// bookkeeping has the tables that every proposal writes.
var bookkeeping = []string{tables.Proposals, tables.ProposalsInfo, tables.COSEHistory, tables.COSERecentProposals}

// judgeWrites checks a proposal that has passed without both members. It may only concern the seat of its
// proposer's key, and nodes that the same host has started.
func (h *hosted) judgeWrites(before, after tables.Reader, writes *kv.WriteSet) error {
	proposer := h.unvotedProposer(writes)
	if proposer == "" {
		return nil
	}
	host, isHost := h.hostOfKey[proposer]
	seat := ""
	check(tables.EachJSON(before, tables.Seats, func(name string, row tables.Seat) bool {
		if row.HostID == proposer {
			seat = name
		}
		return true
	}))
	if !isHost || seat == "" {
		return fmt.Errorf("%w: a proposal of %s has passed, who has no seat", errUnvoted, proposer)
	}
	seated := rowOf[tables.SeatNode](after, tables.SeatNodes, seat).NodeID
	switch {
	case h.hostOfNode[seated] != host:
		return fmt.Errorf("%w: host %d has another's node %s in its seat", errUnvoted, host, seated)
	case after.Has(tables.NodeReaders, []byte(seated)):
		return fmt.Errorf("%w: host %d has added a read replica", errUnvoted, host)
	case host != player && infoOf(after, seated).Status == tables.NodeRetired && !h.givenUp[seated]:
		return fmt.Errorf("%w: node %s is retired, but host %d has not given it up", errUnvoted, seated, host)
	case slices.ContainsFunc(h.nodes, func(p *process) bool { return p.id == seated && !p.machine.accepted() }):
		return fmt.Errorf("%w: host %d has added code that members refuse", errUnvoted, host)
	}
	if host == player && h.squats(after, seated) {
		return fmt.Errorf("%w: host %d has taken the address of another's seat, which keeps that one out", errUnvoted, host)
	}
	ownKey := map[string]string{tables.SeatNodes: seat, tables.Nodes: string(seated), tables.NodeEndorsedCertificates: string(seated)}
	for _, m := range writes.Maps {
		if !strings.Contains(m.Name, ".gov.") || slices.Contains(bookkeeping, m.Name) {
			continue
		}
		isForeign := func(w kv.Write) bool { return string(w.Key) != ownKey[m.Name] }
		if len(m.Removes) > 0 || slices.ContainsFunc(m.Writes, isForeign) {
			return fmt.Errorf("%w: host %d has changed a row of %s that is not its seat's", errUnvoted, host, m.Name)
		}
	}
	return nil
}

// squats reports whether a node of the player publishes the same address to peers as the last node of another host's seat.
func (h *hosted) squats(tx tables.Reader, id synod.NodeID) bool {
	for other, seat := range h.seatOf {
		last := infoOf(tx, rowOf[tables.SeatNode](tx, tables.SeatNodes, seat).NodeID)
		if other != player && last.NodeToNodeInterface.PublishedAddress == infoOf(tx, id).NodeToNodeInterface.PublishedAddress {
			return true
		}
	}
	return false
}

// unvotedProposer returns the proposer if an entry accepts a proposal that lacks a member's vote, or else "".
func (h *hosted) unvotedProposer(writes *kv.WriteSet) synod.MemberID {
	for _, m := range writes.Maps {
		if m.Name != tables.ProposalsInfo {
			continue
		}
		for _, w := range m.Writes {
			var info tables.ProposalInfo
			check(json.Unmarshal(w.Value, &info))
			isMissing := func(member *person) bool { return !info.FinalVotes[member.signer.ID()] }
			if info.State == tables.ProposalAccepted && slices.ContainsFunc(h.holders[:], isMissing) {
				return info.ProposerID
			}
		}
	}
	return ""
}

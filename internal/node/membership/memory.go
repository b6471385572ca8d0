package membership

import (
	"context"
	"encoding/binary"
	"log/slog"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/consensus"
)

// Nodes tell each other their memory over their links, which prove the sender's key. A row in the ledger
// could not come before a node's vote, and tools that verify ledgers would have to know it.

const (
	// memoryReport begins a message with the sender's limit for the state. No message of raft begins with a zero.
	memoryReport = "\x00\x02"
	// limitSize is the length of that limit. Since 0.7.0, keepsUserIDs follows it.
	limitSize = 8
	// keepsUserIDs says that the sender refuses a user's certificate once another one has got its ID.
	keepsUserIDs = 1
	// reportedMax bounds a reported limit, so that no sum overflows.
	reportedMax = 1 << 60
	// warnEvery is the least time between two equal warnings about memory.
	warnEvery = time.Minute
)

func (p *Peers) reportMemory(to synod.NodeID) { p.Links.Send(to, p.report()) }

func (p *Peers) report() []byte {
	report := binary.LittleEndian.AppendUint64([]byte(memoryReport), uint64(p.StateLimit)) //nolint:gosec // a limit is positive
	return append(report, keepsUserIDs)
}

// receiveMemory takes the content of a report. A later release may add to its end.
func (p *Peers) receiveMemory(from synod.NodeID, b []byte) {
	if len(b) >= limitSize {
		p.Roster.NoteLimit(from, int64(min(binary.LittleEndian.Uint64(b), reportedMax)))
		p.Roster.NoteOlder(from, len(b) == limitSize)
	}
}

// needsReport reports whether a report must precede a message. A read replica of 0.6.0 sends no reports,
// so a newer one shows its release before each response to a heartbeat.
func (p *Peers) needsReport(m *pb.Message) bool {
	return p.mayPromote(m) || p.Config.Command.Join.Reader && m.GetType() == pb.MsgHeartbeatResp
}

// noteReader finds the read replicas of 0.6.0; see needsReport.
func (p *Peers) noteReader(from synod.NodeID, m *pb.Message) {
	if m.GetType() == pb.MsgHeartbeatResp && p.Roster.IsReader(from) {
		p.Roster.NoteUnreported(from)
	}
}

// mayPromote reports whether a message can make its receiver give this node a vote. A report must precede it.
func (p *Peers) mayPromote(m *pb.Message) bool {
	return m.GetType() == pb.MsgAppResp && !p.Config.Command.Join.Reader &&
		!slices.Contains(p.Roster.Voters.Load().GetVoters(), m.GetFrom())
}

// shareMemory reports to all voters, so that each knows the quota before it is elected. Read replicas
// hear only from the primary, because no other voter connects to them.
func (m *Keeper) shareMemory() {
	if m.ReadReplica || !m.Life.HasRole() {
		return
	}
	receivers := m.Roster.TrustedVoters()
	if m.Replica.Role().Leading {
		receivers = m.Roster.Trusted()
	}
	for _, id := range receivers {
		if id != m.Self {
			m.peers.reportMemory(id)
		}
	}
}

// warnOfMemory logs what lacks memory. A node that is too small goes on, also in a recovery: its budget
// allows for a full load, so the state may still fit.
func (m *Keeper) warnOfMemory(ctx context.Context) {
	state := m.Store.Size().State
	own := consensus.Quota{Limit: m.peers.StateLimit, Node: m.Self}
	if !own.Holds(state) {
		m.warn(ctx, "the state is too large for this node, which may be killed for lack of memory; replace it by a node with more memory", own)
	}
	refused := m.Replica.RefusedForState()
	if refused > m.refused {
		m.warn(ctx, "the store is full, so writes that add data are refused; delete data, or replace the smallest voters by nodes with more memory", m.Roster.Quota())
	}
	m.refused = refused
	if !m.Replica.Role().Leading {
		return
	}
	for _, name := range m.Roster.Voters.Load().GetLearners() {
		quota := m.Roster.QuotaOf(name)
		if m.Roster.Membership()[name] && !m.Roster.Quota().Admits(quota, state) {
			m.warn(ctx, "a node gets no vote, because the state is too large for it; replace it by a node with more memory", quota)
		}
	}
}

func (m *Keeper) warn(ctx context.Context, message string, quota consensus.Quota) {
	if time.Since(m.warned[message]) < warnEvery {
		return
	}
	m.warned[message] = time.Now()
	m.Log.LogAs(ctx, slog.LevelWarn, message, []slog.Attr{
		slog.String("node", string(quota.Node)), slog.Int64("state_limit", quota.Limit),
		slog.Int64("state_bytes", consensus.PublicSize(m.Store.Size().State)),
	})
}

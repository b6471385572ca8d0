package monitor

import (
	"context"
	"encoding/json"
	"fmt"

	"synod"
	"synod/client"
	"synod/internal/govwire"
	"synod/internal/member/changes"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// secrecyTables can change who is able to read the private data, without a change of the members.
var secrecyTables = []string{tables.ServiceConfiguration, tables.SealedResume, tables.BoundShares, tables.VirtualHostData, tables.VirtualMeasurements}

// secrecyReader finds the writes since before, which may be nil, that have weakened secrecy. That takes the feed,
// because a threshold that was lowered and raised again has still issued its shares.
func (now *observation) secrecyReader(before *baseline) *changes.Reader {
	if before == nil {
		return &changes.Reader{}
	}
	now.Threshold = before.Threshold
	last := max(now.lastWrite(founding.GroupRequests), now.lastWrite(founding.GroupMembers)) // an activation can raise the threshold
	if last <= before.Anchor.Committed.SeqNo || !mayWeaken(before.Anchor.Tables, now.Anchor.Tables) {
		return &changes.Reader{}
	}
	return &changes.Reader{Tables: append(secrecyTables, tables.COSEHistory, tables.Members), Last: last, Visit: now.noteSecrecy}
}

// readThreshold asks for the recovery threshold, unless the feed has shown its changes or it is known to have none.
func (s *service) readThreshold(ctx context.Context, cl *client.Client, now *observation, secrecy *changes.Reader) {
	if secrecy.Err == nil && (secrecy.Last != 0 || now.Threshold != 0) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	// Without the feed, at least a lasting change of the threshold shows. After a failure, the next change is compared with the old one.
	info, err := govwire.ReadInfo(ctx, cl.Governance)
	if err == nil && info.Configuration != nil {
		now.noteThreshold(now.lastWrite(founding.GroupRequests), uint64(info.Configuration.Threshold))
	}
}

func mayWeaken(was, is founding.Digests) bool {
	return was.Rules != is.Rules || was.Shares != is.Shares || was.JoinPolicy != is.JoinPolicy
}

func (now *observation) noteSecrecy(seqno synod.SeqNo, change client.Change) error {
	for _, w := range change.Writes {
		var row struct {
			tables.ServiceConfig
			tables.SealedResumePolicy
			tables.ShareChoice
		}
		_ = json.Unmarshal(w.Value, &row) // the rows of the join policy are no objects
		switch {
		case w.Deleted:
		case w.Map == tables.ServiceConfiguration:
			now.noteThreshold(seqno, row.RecoveryThreshold)
		case w.Map == tables.SealedResume && row.Allowed:
			now.weaken(seqno, "nodes may seal the service's keys on their disks, and resume without the members' shares")
		case w.Map == tables.BoundShares && !row.Bound:
			now.weaken(seqno, "tools that do not check a recovery can decrypt the members' shares")
		case now.Anchor.Hardware && (w.Map == tables.VirtualHostData || w.Map == tables.VirtualMeasurements):
			now.weaken(seqno, "the join policy allows virtual nodes, whose hosts can read all data")
		}
	}
	return nil
}

func (now *observation) noteThreshold(seqno synod.SeqNo, threshold uint64) {
	if threshold < now.Threshold {
		now.weaken(seqno, fmt.Sprintf("the recovery threshold was lowered from %d to %d, so fewer members can open the private data", now.Threshold, threshold))
	}
	now.Threshold = threshold
}

func (now *observation) weaken(seqno synod.SeqNo, how string) {
	now.weakened.raise(kindSecrecy, fmt.Sprint(seqno, " ", how), "transaction %d has weakened the protection of private data: %s", seqno, how)
}

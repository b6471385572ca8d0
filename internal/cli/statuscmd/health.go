package statuscmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/managed/model"
	"synod/internal/node/nodewire"
	"synod/internal/node/nodewire/headroom"
	"synod/internal/store/tables"
)

// nodes is the primary's view of the nodes that vote.
type nodes struct {
	Voting  int      `json:"voting"`
	Quorum  int      `json:"quorum"`
	Primary string   `json:"primary,omitempty"`
	Silent  []string `json:"silent,omitempty"`
	// Responding is nil if the primary could not be asked.
	Responding *int `json:"responding"`
	DiskFull   bool `json:"primary_disk_full,omitempty"`

	WritesWait *nodewire.WritesWait `json:"writes_wait,omitempty"`

	headroom headroom.Report // of the primary
}

func (n *nodes) String() string {
	if n.Responding == nil {
		return fmt.Sprintf("%d voting, and writes need %d", n.Voting, n.Quorum)
	}
	silent := make([]string, len(n.Silent))
	for i, id := range n.Silent {
		silent[i] = command.ShortID(id)
	}
	return fmt.Sprintf("%d of %d responding, and writes need %d%s", *n.Responding, n.Voting, n.Quorum, command.Prefixed("; silent: ", strings.Join(silent, ", ")))
}

var errNoQuorum = errors.New("writes cannot commit: no majority of the nodes confirms the newest state")

// causeOf replaces Go's words for a timeout.
func causeOf(err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return "no response within the time limit"
	}
	return fmt.Sprintf("%.300s", err)
}

// checkHealth sets the report's verdict, and returns an error unless the service takes writes.
func (s *survey) checkHealth(ctx context.Context) error {
	r := &s.report
	s.note("nodes", s.readNodes(ctx))
	r.Health = unavailable
	switch {
	case r.State != string(tables.ServiceOpen):
		return fmt.Errorf("the service is not open to users: its state is %.40q", r.State)
	case r.Nodes != nil && r.Nodes.DiskFull:
		return errors.New("writes cannot commit: the primary's disk is full")
	case r.Nodes != nil && slices.Contains(r.Nodes.Silent, r.Nodes.Primary):
		return errors.New("writes cannot commit: the primary's disk completes no write")
	}
	ctx, cancel := command.WithTimeout(ctx, s.conn.Timeout/3) // the other checks need time too
	defer cancel()
	err := command.ConfirmQuorum(ctx, s.client)
	switch {
	case errors.Is(err, command.ErrQuorumUnknown):
		r.Health = unknown
		return fmt.Errorf("it is not known whether writes can commit: %w", err)
	case err != nil:
		if r.Nodes != nil {
			r.Nodes.Responding = nil // the primary may not have noticed the loss yet
		}
		// The cause is only text, so that the exit code does not depend on how the node has failed.
		return hint.Add(fmt.Errorf("%w (%s)", errNoQuorum, causeOf(err)), command.NoQuorumHint)
	case r.Nodes == nil || r.Nodes.Responding == nil:
		r.Health, r.Reason = unknown, "the service is open and takes writes, but its primary could not be asked"
	case len(r.Nodes.Silent) > 0:
		r.Health, r.Reason = degraded, "the service is open and takes writes, but not all nodes respond and store their entries"
	default:
		r.Health, r.Reason = healthy, "the service is open, and takes writes"
	}
	if r.Nodes != nil {
		r.addHeadroom(r.Nodes.headroom)
	}
	return nil
}

// addHeadroom adds what the primary says of its memory and disk. A service that is full, or has paused a
// part, is not healthy.
func (r *report) addHeadroom(h headroom.Report) {
	memory := cmp.Or(h.Full, h.Memory.Message)
	for _, text := range []string{memory, h.Disk.Message, h.Paused} {
		if text != "" {
			r.Warnings = append(r.Warnings, text)
		}
	}
	switch {
	case r.Health != healthy:
	case h.Full != "":
		r.Health, r.Reason = degraded, "the service is full, so writes that add data can be refused"
	case h.Paused != "":
		r.Health, r.Reason = degraded, "the service is open and takes writes, but the primary has paused some work because of a shortage"
	}
}

// saysAlready reports whether a condition of the managed server only repeats the line on the recovery, or a warning about the state or a credential.
func (r *report) saysAlready(c model.Condition) bool {
	isClosed := c.Type == model.ConditionAvailable && strings.HasPrefix(c.Reason, "Service")
	if r.Recovery != nil && (isClosed || c.Type == model.ConditionWaitingForMembers) {
		return true
	}
	if c.Type == model.ConditionCredentialsEnding {
		return slices.Contains(r.ending, c.Reason)
	}
	if r.Nodes == nil {
		return false
	}
	own := r.Nodes.headroom
	if c.Type == model.ConditionStoreFull {
		return own.Full != ""
	}
	return c.Type == model.ConditionMemoryLow && c.Reason == own.Memory.Reason && !c.Forecast
}

func (s *survey) readNodes(ctx context.Context) error {
	ctx, cancel := command.WithTimeout(ctx, s.conn.Timeout/4)
	defer cancel()
	err := s.readNodesAt(ctx, s.client)
	if !errors.Is(err, errNotPrimary) {
		return err
	}
	if s.report.Nodes.Primary == "" {
		return errors.New("the node knows no primary")
	}
	var primary struct {
		Interfaces map[string]struct {
			Address string `json:"published_address"`
		} `json:"rpc_interfaces"`
	}
	_, err = s.client.Get(ctx, "/node/network/nodes/primary", &primary)
	if err != nil {
		return err
	}
	err = errNotPrimary
	for _, name := range slices.Sorted(maps.Keys(primary.Interfaces)) {
		var cl *client.Client
		cl, err = client.Dial("https://"+primary.Interfaces[name].Address, client.WithServiceCertificate(s.client.ServiceCertificate()))
		if err == nil {
			err = s.readNodesAt(ctx, cl)
			cl.Close()
		}
		if err == nil {
			break
		}
	}
	return err
}

var errNotPrimary = errors.New("only the primary knows which nodes respond, and this address leads to another node")

func (s *survey) readNodesAt(ctx context.Context, cl *client.Client) error {
	var consensus nodewire.Consensus
	_, err := cl.Get(ctx, "/node/consensus", &consensus)
	if err != nil {
		return err
	}
	view := consensus.Details
	if len(view.Configs) == 0 {
		return errors.New("the node lists no voting nodes")
	}
	voters := view.Configs[len(view.Configs)-1].Nodes
	n := &nodes{Voting: len(voters), Quorum: len(voters)/2 + 1, Primary: string(view.PrimaryID)}
	n.WritesWait = view.WritesWait
	s.report.Nodes = n
	if view.LeadershipState != "Leader" {
		return errNotPrimary
	}
	var metrics nodewire.Metrics
	_, err = cl.Get(ctx, "/node/metrics", &metrics)
	if err != nil {
		return err
	}
	primary := headroom.Node{ID: synod.NodeID(view.PrimaryID), Name: "the primary", Metrics: metrics.Synod}
	n.headroom = headroom.Check([]headroom.Node{primary}, nil, time.Now())
	// An idle node reports a full disk only after a write has failed.
	disk := metrics.Synod.Process
	n.DiskFull = view.DiskFull || (disk.DiskSize > 0 && disk.DiskFree == 0)
	for _, id := range slices.Sorted(maps.Keys(voters)) {
		peer, known := metrics.Synod.Peers[id]
		disconnected := known && !peer.Connected && !peer.Accepted
		if disconnected || !view.Healthy(id) {
			n.Silent = append(n.Silent, id)
		}
	}
	n.Responding = new(n.Voting - len(n.Silent))
	return nil
}

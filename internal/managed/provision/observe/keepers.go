package observe

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/govwire"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// reportsEvery is the least time between two reads of keepers' reports while nothing is committed.
const reportsEvery = time.Second

// keepersState is what ReadKeepers remembers between two observations.
type keepersState struct {
	last   *plan.Members
	source trustSource
	readAt time.Time
	// reports has each keeper's newest report. A new primary has none, but the keepers are as alive as before.
	reports map[synod.MemberID][]byte
	// unreadySince is since when the open service has had too few ready keepers.
	unreadySince time.Time
}

// ReadKeepers reads o.Members, which stays nil after an error. c is the primary's client.
func (w *Watcher) ReadKeepers(ctx context.Context, c *client.Client, o *plan.Observed) error {
	k := &w.keepers
	o.HadKeepers = k.last == nil || k.last.AnyKeeper()
	if k.source.certificate != o.Service.Certificate {
		k.unreadySince = time.Time{}
	}
	if k.source != sourceOf(o) || (k.last.AnyKeeper() && time.Since(k.readAt) >= reportsEvery) {
		members, err := k.read(ctx, c, o)
		if err != nil {
			return err
		}
		k.last, k.source, k.readAt = members, sourceOf(o), time.Now()
	}
	o.Members = new(*k.last)
	if o.Members.Ready || !o.Members.SetUp || o.Service.Status != tables.ServiceOpen {
		k.unreadySince = time.Time{}
		return nil
	}
	k.unreadySince = cmp.Or(k.unreadySince, o.Now)
	o.Members.Settling = o.Members.Expected && o.Now.Sub(k.unreadySince) < plan.ReportWithin
	return nil
}

func (k *keepersState) read(ctx context.Context, c *client.Client, o *plan.Observed) (*plan.Members, error) {
	var list govwire.List[govwire.Member]
	listed, err := c.Get(ctx, govwire.PathMembers, &list)
	if err != nil {
		return nil, err
	}
	info, err := c.Get(ctx, govwire.PathInfo, nil)
	if err != nil {
		return nil, err
	}
	in := delegation.Input{Service: o.Service.Key, Members: listed.Body, Info: info.Body, Now: o.Now}
	if slices.ContainsFunc(list.Value, func(m govwire.Member) bool { return m.KeeperKey() != "" }) {
		err = k.readReports(ctx, c, o, &in)
		if err != nil {
			return nil, err
		}
	}
	summary, err := delegation.Summarize(in)
	if err != nil {
		return nil, err
	}
	members := membersOf(summary)
	if o.Service.Status == tables.ServiceRecovering {
		members.Voted, err = readOpeningVotes(ctx, c)
	}
	return members, err
}

// readReports adds the keepers' reports to in, and the digests that they must hold.
func (k *keepersState) readReports(ctx context.Context, c *client.Client, o *plan.Observed, in *delegation.Input) error {
	var list govwire.List[govwire.KeeperMessages]
	_, err := c.Get(ctx, govwire.PathKeepers, &list)
	if err != nil {
		return err
	}
	reports := map[synod.MemberID][]byte{}
	for i := range list.Value {
		one := &list.Value[i]
		if len(one.Report) == 0 {
			one.Report = k.reports[one.Member] // Summarize ignores that of another service or keeper
		}
		reports[one.Member] = one.Report
	}
	k.reports = reports
	in.Keepers, err = json.Marshal(list)
	if err != nil || o.Service.Status != tables.ServiceOpen {
		return err
	}
	var answer founding.Answer
	_, err = c.Get(ctx, "/node/founding", &answer)
	if answer.Anchor != nil {
		in.Tables = &answer.Anchor.Tables
	}
	return err
}

func membersOf(s *delegation.Summary) *plan.Members {
	slices.SortFunc(s.Keepers, func(a, b delegation.Keeper) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Member, b.Member))
	})
	members := &plan.Members{HoldShares: s.SharesNeeded > 0, Ready: s.Enough, Summary: s.String()}
	setUp, late := 0, 0
	for _, k := range s.Keepers {
		members.All = append(members.All, memberStatus(k))
		if k.State != delegation.None {
			setUp++
		}
		if k.State == delegation.Behind || (k.State == delegation.Silent && k.Reported.IsZero()) {
			late++
		}
	}
	members.SetUp = setUp >= s.Needed
	members.Expected = late > 0 && s.Ready+late >= s.Needed
	return members
}

func memberStatus(k delegation.Keeper) model.MemberStatus {
	m := model.MemberStatus{ID: string(k.Member), Name: k.Name, HasKeeper: k.State != delegation.None, Reason: k.Problem()}
	m.KeeperReady = m.Reason == ""
	if m.KeeperReady && k.Reason != "" {
		m.Reason = "the keeper of " + k.Name + " reports: " + k.Reason
	}
	return m
}

// readOpeningVotes returns who has voted on the proposal to open the service that has the most ballots.
func readOpeningVotes(ctx context.Context, c *client.Client) (voted []string, err error) {
	listed, err := govwire.ReadProposals(ctx, c.Governance)
	if err != nil {
		return nil, err
	}
	for _, p := range listed {
		if p.State != tables.ProposalOpen || len(p.Voters) <= len(voted) {
			continue
		}
		body, err := c.ProposalActions(ctx, p.ID)
		if err != nil {
			return nil, err
		}
		if bytes.Contains(body, []byte(`"transition_service_to_open"`)) {
			voted = nil
			for _, id := range p.Voters {
				voted = append(voted, string(id))
			}
		}
	}
	return voted, nil
}

package observe

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/crypto/attest"
	"synod/internal/govwire"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/release"
	"synod/internal/member/candidate"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// membersEvery is the time between two reads for plan.Observed.WatchMembers.
const membersEvery = time.Minute

// ReadMembers reads the members and their recovery shares. plan.Next needs them only until the service
// is open.
func (w *Watcher) ReadMembers(ctx context.Context, c *client.Client, o *plan.Observed) error {
	if o.Service.Status == tables.ServiceOpen && w.operatorActive && (!o.WatchMembers || o.Now.Sub(w.membersAt) < membersEvery) {
		o.Operator = tables.MemberActive
		return nil
	}
	all, err := c.Members(ctx)
	if err != nil {
		return err
	}
	for _, m := range all {
		if m.ID == w.op.ID() {
			o.Operator = tables.MemberStatus(m.Status)
		}
		if m.PublicEncryptionKey != "" && tables.RecoveryRole(m.RecoveryRole) != tables.RecoveryNonParticipant {
			o.Service.Holders++
			o.Service.OperatorHolds = o.Service.OperatorHolds || m.ID == w.op.ID()
			if tables.MemberStatus(m.Status) == tables.MemberActive {
				o.Service.ActiveHolders++
			}
		}
	}
	if o.Operator == "" {
		o.MissingOperator = missingOperator(string(w.op.ID()), all)
	}
	w.operatorActive = o.Service.Status == tables.ServiceOpen && o.Operator == tables.MemberActive
	info, err := govwire.ReadInfo(ctx, c.Governance)
	if err != nil {
		return err
	}
	o.Service.Threshold, o.Service.Members, w.membersAt = info.Threshold(), len(all), o.Now
	if o.Service.Status != tables.ServiceWaitingForRecoveryShares && o.Service.Status != tables.ServiceRecovering {
		return nil
	}
	recovery, err := c.Recovery(ctx)
	if err != nil {
		return err
	}
	// Sealed secrets can stand in for the shares. And a service that has opened meanwhile has forgotten them.
	enough := recovery.NodeState == "ReadingPrivateLedger" || recovery.NodeState == "PartOfNetwork" || recovery.Status == string(tables.ServiceOpen)
	o.Service.ShareSent, o.Service.Resumes = enough || recovery.Members[w.op.ID()], recovery.Resumed
	o.Service.SharesEnough = enough
	err = candidate.CheckShares(recovery)
	if err != nil {
		o.Service.CannotOpen = err.Error()
	}
	for id, sent := range recovery.Members {
		if !sent {
			o.Service.SharesMissing = append(o.Service.SharesMissing, string(id))
		}
	}
	if o.MissingOperator != nil && !enough && !recovery.Resumed {
		o.MissingOperator.Unrecoverable = !membersCanRecover(all, recovery)
	}
	if o.Service.OperatorHolds && o.Service.Status == tables.ServiceRecovering {
		return readAdmission(ctx, c, o)
	}
	return nil
}

// missingOperator describes a service whose members do not include the operator with this ID.
func missingOperator(id string, all []client.MemberInfo) *plan.MissingOperator {
	others := operatorsOf(all)
	holds := func(m client.MemberInfo) bool {
		return m.PublicEncryptionKey != "" && !slices.Contains(others, string(m.ID))
	}
	return &plan.MissingOperator{ID: id, Others: others, NoShares: !slices.ContainsFunc(all, holds), NoMembers: len(others) == len(all)}
}

// readAdmission sets plan.Service.NotAdmitted. A node without a founding statement gets no share from hardware.
func readAdmission(ctx context.Context, c *client.Client, o *plan.Observed) error {
	var answer founding.Answer
	_, err := c.Get(ctx, "/node/founding", &answer)
	if err != nil && !synod.HasStatus(err, http.StatusNotFound) {
		return fmt.Errorf("read the founding statement: %w", err)
	}
	if answer.Current == nil {
		return nil
	}
	statement, err := founding.Parse(answer.Current.Statement)
	if err != nil {
		return err
	}
	o.Service.NotAdmitted = statement.Previous != nil && statement.Previous.NotAdmitted != ""
	return nil
}

// ReadPolicy reads the join policy if nodes have to change their release.
func (w *Watcher) ReadPolicy(ctx context.Context, c *client.Client, o *plan.Observed) error {
	other := slices.ContainsFunc(o.Nodes, func(n plan.NodeView) bool { return n.Status == tables.NodeTrusted && n.Release != o.Target })
	if !other && !o.Upgrading {
		return nil
	}
	var policy attest.Policy
	resp, err := c.Get(ctx, govwire.PathJoinPolicy, &policy)
	if err != nil {
		return fmt.Errorf("read the join policy: %w", err)
	}
	if o.Service.Allowed = release.CodeOf(&policy); o.Service.Allowed.Has(o.TargetCode) {
		if !other { // this policy may end the upgrade, and an election can still undo it
			ctx, cancel := context.WithTimeout(ctx, requestTimeout)
			defer cancel()
			o.Service.AllowedPending = c.WaitCommitted(ctx, resp.TxID) != nil
		}
		return nil
	}
	id, err := w.op.OpenApproval(ctx, c, o.Target)
	o.Approving = id != ""
	return err
}

package recoverycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/consortium/recovery"
	"synod/internal/member/candidate"
	"synod/internal/member/changes"
	"synod/internal/member/records"
	"synod/internal/member/state"
	"synod/internal/trust/succession"
)

// round takes the step that the service's state allows. It returns nil when no step is left.
func (a *approveCommand) round(ctx context.Context) error {
	ctx, cancel := command.WithTimeout(ctx, client.GovernanceTimeout)
	defer cancel()
	err := a.connect(ctx)
	if err != nil {
		return err
	}
	err = a.awaitRestore(ctx)
	if err != nil {
		return err
	}
	err = a.checkAll(ctx)
	if err != nil {
		return err
	}
	r, err := a.client.Recovery(ctx)
	switch {
	case synod.HasStatus(err, http.StatusNotFound):
		a.say("this service has never been recovered. If it is down, its operator must start the recovery first")
		a.attempt.result.Open = true
		a.checkQuorum(ctx)
		return nil
	case err != nil:
		return err
	case candidate.ProgressOf(r).Needs() == recovery.StepSign:
		err = a.afterOpening(ctx)
		if err == nil {
			err = a.completeRestore(ctx)
		}
		if err == nil && !a.attempt.wasClosed {
			a.checkQuorum(ctx)
		}
		return err
	}
	a.attempt.wasClosed = true
	return a.towardsOpening(ctx, r)
}

// quorumWait is long enough for an election.
const quorumWait = 10 * time.Second

// checkQuorum is for a service that is open already. If most nodes are lost and nobody has started a recovery yet,
// a remaining node still calls the service open, and the member would believe that the outage is over.
func (a *approveCommand) checkQuorum(ctx context.Context) {
	ctx, cancel := command.WithTimeout(ctx, quorumWait)
	defer cancel()
	err := command.ConfirmQuorum(ctx, a.client)
	a.attempt.noQuorum = err != nil && !errors.Is(err, command.ErrQuorumUnknown)
}

// towardsOpening sends votes and shares, and returns what the recovery then waits for.
func (a *approveCommand) towardsOpening(ctx context.Context, r *client.Recovery) error {
	for _, step := range []func(context.Context, *approver, *client.Recovery) error{a.vote, a.sendShare} {
		for _, m := range a.attempt.approvers {
			if m.Approval == nil {
				continue
			}
			err := step(ctx, m, r)
			if err != nil {
				return fmt.Errorf("%s: %w", m, err)
			}
			r, err = a.client.Recovery(ctx)
			if err != nil {
				return err
			}
		}
	}
	err := candidate.CheckShares(r)
	if err != nil {
		return err
	}
	waiting, err := candidate.WaitsFor(ctx, a.client, r)
	switch {
	case err != nil:
		return err
	case waiting == nil || a.attempt.enoughShares:
		return errNodesWork
	}
	return waitsForMembers{waiting}
}

func (a *approveCommand) vote(ctx context.Context, m *approver, r *client.Recovery) error {
	if !candidate.NeedsVotes(r) {
		return nil
	}
	err := candidate.VoteToOpen(ctx, a.client, client.NewMember(a.client, m.signer), m.Approval, !m.voted)
	if errors.Is(err, candidate.ErrRejected) {
		return hint.Add(err, "ask the other members why. If you repeat this command, it proposes the opening again")
	}
	if err == nil && !m.voted {
		m.voted = true
		a.say("%s has voted to open the service", m)
	}
	return err
}

// sendShare also replaces a share from an earlier command, which may have been wrong.
func (a *approveCommand) sendShare(ctx context.Context, m *approver, r *client.Recovery) error {
	arrived, holds := r.Members[m.id()]
	if !candidate.NeedsShares(r) || !holds || (arrived && m.sentShare) {
		return nil
	}
	// The wait for the other votes can last an hour, in which other commands advance the member's state.
	err := a.checkFor(ctx, m)
	if err != nil || m.Approval == nil {
		return err
	}
	key, err := decrypterOf(a.env, m.name, a.keyFile)
	if err != nil {
		return err
	}
	shares, err := candidate.ReleaseShare(ctx, a.client, client.NewMember(a.client, m.signer), key, m.Approval)
	refused, ok := errors.AsType[*synod.Error](err)
	if ok && (refused.Code == "ServiceNotWaitingForRecoveryShares" || refused.Code == "NodeAlreadyRecovering") {
		a.attempt.enoughShares = true // others were faster
		return nil
	}
	if err != nil {
		return err
	}
	m.sentShare = true
	a.attempt.enoughShares = shares.Enough()
	a.say("%s has sent its recovery share: the service has %d, and the threshold is %d", m, shares.Submitted, shares.Threshold)
	return nil
}

// afterOpening signs the succession, and returns who else must do so.
func (a *approveCommand) afterOpening(ctx context.Context) error {
	result := &a.attempt.result
	if !result.Open {
		again, err := a.stillReturned(ctx)
		if err == nil {
			err = a.signSuccessions(ctx)
		}
		if err == nil {
			err = a.noteRestore(ctx)
		}
		if err != nil {
			return err
		}
		a.removeAgain(ctx, a.client, membersOf(a.client, a.signers), again)
		a.withdrawLeftovers(ctx)
		err = a.saveIdentity(ctx)
		if err != nil {
			return err
		}
		result.Open = true
	}
	if !result.Signed {
		return nil
	}
	status, err := records.Status(ctx, a.client, a.policy)
	switch {
	case err != nil:
		return err
	case status.Recovery != nil && status.Recovery.Signed < status.Recovery.Needed:
		return waitsForMembers{unsigned(status.Recovery.Missing)}
	case status.Refusal != "" && !a.attempt.toldRefusal:
		a.attempt.toldRefusal = true
		command.Warn(a.env, "%s does not accept the new key: %s", a.policyFile, status.Refusal)
		command.Note(a.env, "%s", command.NewTrustFileHint)
	}
	return nil
}

// stillReturned repeats the review if members would return, because others may have removed them since.
func (a *approveCommand) stillReturned(ctx context.Context) (recovery.Again, error) {
	if len(againOf(a.attempt.approvers).Members) == 0 {
		return recovery.Again{}, nil
	}
	first := *a.attempt.approvers[0]
	err := a.checkFor(ctx, &first)
	if err != nil {
		return recovery.Again{}, err
	}
	return recovery.Again{Members: againOf([]*approver{&first}).Members}, nil
}

func unsigned(missing []succession.Member) *candidate.Waiting {
	waiting := &candidate.Waiting{For: candidate.ForSignatures}
	for _, m := range missing {
		waiting.Members = append(waiting.Members, propose.Names([]succession.Member{m}))
	}
	slices.Sort(waiting.Members)
	return waiting
}

func (a *approveCommand) signSuccessions(ctx context.Context) error {
	if a.attempt.isCopy {
		return a.refuseSignedCopy(ctx)
	}
	for _, m := range a.attempt.approvers {
		out, err := a.recordsOf(m.signer).Succeed(ctx, a.wanted(m.Previous))
		if propose.NothingToSign(err) {
			a.say("you do not sign this recovery: %v", err)
			continue
		}
		if err != nil {
			return fmt.Errorf("%s: %w", m, err)
		}
		a.warnOf(out.Warnings)
		if len(out.OldKeys) > 0 {
			a.attempt.result.Signed = true
			a.say("%s", signedLine(m.id(), out))
		}
		if out.Unproven != nil {
			advice := cmp.Or(a.env.State().InsteadOfSigning(ctx, a.client), "check and confirm the list with synod trust sign")
			command.Warn(a.env, "the saved state of %s does not prove the current list of members: %s", m, advice)
		}
	}
	return nil
}

// refuseSignedCopy is for keepers that have met the service before any member marked it as a copy.
func (a *approveCommand) refuseSignedCopy(ctx context.Context) error {
	status, err := records.Status(ctx, a.client, nil)
	if propose.NothingToSign(err) {
		return nil
	}
	if err != nil || status.Recovery == nil || status.Recovery.Signed < status.Recovery.Needed {
		return err
	}
	return hint.Add(command.Unverified(errors.New("this service is not a copy: members or their keepers have signed its recovery, so clients accept its key")),
		"do not use this service for tests. See who has signed with synod trust status, and stop one of the two services")
}

// withdrawLeftovers removes the members' own proposals that another one has overtaken. They could do nothing,
// but would ask for votes for ever. So a failure is no error.
func (a *approveCommand) withdrawLeftovers(ctx context.Context) {
	open, _ := candidate.Openings(ctx, a.client)
	for _, p := range open {
		for _, signer := range a.signers {
			if signer.ID() == p.Proposer {
				_, _ = client.NewMember(a.client, signer).Withdraw(ctx, p.ID)
			}
		}
	}
}

// saveIdentity lets the member's next commands work with the new key.
func (a *approveCommand) saveIdentity(ctx context.Context) error {
	err := changes.Refresh(ctx, a.env.State(), a.client)
	if err != nil {
		command.Warn(a.env, "%s", state.NotSaved(err))
	}
	saved := a.env.Context()
	if saved != nil && a.hasLeft() { // the recovery may have lost the floor of the renewed trust file
		err = command.ForgetRenewal(a.env, saved.Name)
		if err != nil {
			return err
		}
	}
	file := a.out
	if file == "" && a.replacesPin() {
		file = a.conn.ServiceCert
	}
	if file == "" {
		byFile := command.IsTrustFile(a.policy) && !a.attempt.isCopy
		if !byFile && !a.pins.HasKey(a.attempt.result.ServiceKey) && a.nextFile == "" {
			a.say("to save the new certificate, repeat the command with --out FILE")
		}
		return nil
	}
	err = command.Save(a.env.Stderr, file, a.attempt.service.PEM())
	if err != nil {
		return fmt.Errorf("the service is open, but its certificate is not saved, so repeat the command with --out FILE: %w", err)
	}
	a.attempt.result.CertificateFile = file
	a.say("wrote the new certificate to %s", file)
	return nil
}

// hasLeft reports whether the member has approved the service as the lost one's successor.
func (a *approveCommand) hasLeft() bool {
	approved := a.attempt.result.Signed || a.attempt.approvers[0].Approval != nil
	return approved && !a.attempt.isCopy
}

// replacesPin reports whether the file of --service-cert has nothing but the lost service, and the member has left that.
func (a *approveCommand) replacesPin() bool {
	if !a.hasLeft() || len(a.pins) != 1 || a.pins[0].Fingerprint() != a.lost || a.lost == a.attempt.result.ServiceKey {
		return false
	}
	info, err := os.Stat(a.conn.ServiceCert)
	return err == nil && info.Mode().IsRegular()
}

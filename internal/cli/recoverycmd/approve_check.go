package recoverycmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/trusted"
	"synod/internal/member/ask"
	"synod/internal/member/candidate"
	"synod/internal/member/records"
	"synod/internal/trust/succession"
)

// hostTime is how long a host has to publish its statement. The managed service does so once the nodes have joined.
const hostTime = 2 * time.Minute

// attempt is what the command knows about one key. An interrupted recovery begins again with another key.
type attempt struct {
	service trusted.Identity
	reached time.Time
	// approvers is nil until the check has passed for all members of --as.
	approvers    []*approver
	isCopy       bool
	isRestore    bool // see awaitRestore
	wasClosed    bool // the command has seen the recovery wait for votes or shares
	noQuorum     bool // see checkQuorum
	toldRefusal  bool // of the trust file, which each round finds again while a restore waits for the hosts
	enoughShares bool
	noProofSince time.Time // see waitsForProof
	result       approval
}

// approver is a member for whom the check has passed.
type approver struct {
	name   string
	signer client.Signer
	// Without an Approval, the member has nothing to approve, and so sends no vote and no share.
	*signing.Reviewed
	voted     bool
	sentShare bool
}

// errNoService is for an address at which no node shows a service, as while nodes start or join.
var errNoService = errors.New("no service responds")

// connect reaches the service at the address, and forgets all checks if its key has changed.
func (a *approveCommand) connect(ctx context.Context) error {
	if a.client != nil {
		return nil
	}
	cl, err := candidate.Reach(ctx, a.conn.URL)
	if err != nil && (a.noWait || errors.Is(err, client.ErrNotSecure)) {
		return err
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errNoService, err)
	}
	a.client = cl
	err = ask.CheckRelease(ctx, cl)
	if err != nil {
		a.disconnect()
		return err
	}
	service, err := trusted.Parse(cl.ServiceCertificate())
	if err != nil {
		return err
	}
	if a.attempt != nil {
		if a.attempt.result.ServiceKey == service.Fingerprint() {
			return nil
		}
		if !a.replaceOriginal || a.attempt.isRestore {
			a.say("the recovery has begun again with another key, so the command repeats its checks")
		}
		a.said = ""
	}
	a.attempt = &attempt{service: service, reached: time.Now(), result: approval{ServiceKey: service.Fingerprint()}}
	return nil
}

func (a *approveCommand) recordsOf(signer client.Signer) *records.Member {
	m := records.For(a.env.State(), a.client, client.NewMember(a.client, signer))
	m.Policy = a.policy
	return m
}

// wanted returns what the member's flags say about the recovery of the service with the key previous.
func (a *approveCommand) wanted(previous string) signing.Recovery {
	var with []synod.MemberID
	for _, signer := range a.signers {
		with = append(with, signer.ID())
	}
	return signing.Recovery{
		Previous: previous, With: with, Roots: a.env.Roots, Copy: a.isCopy, ReplaceOriginal: a.replaceOriginal,
		AcceptLoss: a.acceptLoss, AcceptChanges: a.acceptChanges, State: a.state(a.newestSeen),
		Hosts: a.hosts, Named: len(a.next) > 0 || a.isPinned(),
	}
}

// checkAll checks the key for each member, once. Nothing is saved or sent unless it passes for all.
func (a *approveCommand) checkAll(ctx context.Context) error {
	if a.attempt.approvers != nil {
		return nil
	}
	for _, named := range a.next {
		_, ok := named.Match(a.attempt.service.Certificate())
		if !ok {
			err := fmt.Errorf("the service at %s does not have the new key that you have named: %.300s", a.conn.URL, named)
			return hint.Add(command.Unverified(err), "a recovery that begins again gets another key: ask the operator for the present one")
		}
	}
	var approvers []*approver
	for i, signer := range a.signers {
		m := &approver{name: a.as[i], signer: signer}
		err := a.checkFor(ctx, m)
		if err != nil {
			return err
		}
		approvers = append(approvers, m)
	}
	err := a.checkOffers(ctx, approvers)
	if err != nil {
		return err
	}
	err = a.remember(ctx, approvers)
	if err == nil {
		err = a.removeUsers(ctx, a.client, membersOf(a.client, a.signers), againOf(approvers))
	}
	if err == nil {
		a.attempt.approvers = approvers
	}
	return err
}

func (a *approveCommand) checkFor(ctx context.Context, m *approver) error {
	reviewed, err := a.recordsOf(m.signer).Review(ctx, a.wanted(a.lost))
	if err != nil {
		a.saveKeepersBans(ctx, err)
		return a.repeatBans(ctx, m, err)
	}
	m.Reviewed = reviewed
	a.attempt.isCopy = a.attempt.isCopy || m.Copy
	if m.Verdict == nil || m.Approval != nil {
		return nil
	}
	_, err = a.client.Get(ctx, succession.Path, nil)
	mayVouch := len(a.hosts)+len(m.Operators) > 0 && !synod.HasStatus(err, http.StatusNotFound)
	// No host vouches for a copy, because keepers would take it for the successor.
	if mayVouch && time.Since(a.attempt.reached) < hostTime && !a.attempt.isCopy {
		return errNoHostYet
	}
	return hint.Add(command.Unverified(recovery.ErrUnvouched),
		"ask the operator for the new certificate or its fingerprint, and pass --next-identity FILE or --fingerprint HEX. "+
			"If the host has signed the new key as a member, pass that member's certificate with --host")
}

// isPinned reports whether the file of --service-cert names the new key. With --host, only that member's word counts.
func (a *approveCommand) isPinned() bool {
	return len(a.hosts) == 0 && a.pins.HasKey(a.attempt.result.ServiceKey)
}

// describeProof says in terms of the flags why the member believes the new key.
func (a *approveCommand) describeProof(proof recovery.Proof) string {
	switch {
	case proof == recovery.ProofEvidence:
		return "the node's evidence satisfies your policy"
	case proof == recovery.ProofHost && len(a.hosts) > 0:
		return "the member of --host has signed this key"
	case proof == recovery.ProofHost:
		return "the operator member in your saved state has signed this key"
	case len(a.next) > 0:
		return "you have named this key"
	case a.isPinned():
		return "this key is in " + a.conn.ServiceCert
	}
	return "you, or more than half of the members, have approved this key before"
}

// remember shows the checked recovery, and saves it for the members' later commands.
func (a *approveCommand) remember(ctx context.Context, approvers []*approver) error {
	shown := false
	for _, m := range approvers {
		if m.Approval == nil {
			continue
		}
		if !shown {
			a.say("the recovery has the new key %s: %s", command.ShortID(a.attempt.result.ServiceKey), a.describeProof(m.Verdict.Proof))
			a.show(m.Verdict)
			if !m.Verdict.Recovery.Hardware {
				a.say("the nodes are virtual, so their host can read your share, as it can read all their data")
			}
			shown = true
		}
		a.saveApproval(ctx, m.Verdict, m.Approval, m.id())
		err := a.note(ctx, a.recordsOf(m.signer), m.Previous)
		if err != nil {
			return err
		}
	}
	return nil
}

// againOf takes the first verdict. The members of one command share a state, and so know the same removals.
func againOf(approvers []*approver) recovery.Again {
	i := slices.IndexFunc(approvers, func(m *approver) bool { return m.Approval != nil })
	if i < 0 {
		return recovery.Again{}
	}
	return approvers[i].Verdict.Again
}

func (m *approver) id() synod.MemberID { return m.signer.ID() }

func (m *approver) String() string { return "member " + command.ShortID(string(m.id())) }

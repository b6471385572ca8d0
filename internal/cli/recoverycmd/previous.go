package recoverycmd

import (
	"context"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/trusted"
	"synod/internal/member/candidate"
	"synod/internal/member/records"
)

// readPolicy reads the file of --policy, once.
func (r *recoveryCheck) readPolicy() (err error) {
	if r.policy == nil {
		r.policy, err = command.ReadPolicy(r.env, r.policyFile)
	}
	return err
}

// findPrevious takes the lost service's certificate from the node, if the members' trust file leads to its key.
func (r *recoveryCheck) findPrevious(ctx context.Context, cl *client.Client, members []synod.MemberID) error {
	if r.previous != "" || !command.IsTrustFile(r.policy) {
		return nil
	}
	offered, err := candidate.Previous(ctx, cl)
	if err != nil {
		return err
	}
	for _, id := range members {
		member := records.Member{State: r.env.State(), Client: cl, ID: id, Policy: r.policy}
		err = member.CheckPrevious(ctx, offered.Fingerprint())
		if signing.ReasonOf(err) == signing.ReasonNoPrevious {
			return hint.Add(command.Unverified(err), "ask the operator for the newest ledger. If this is the one that members want, pass your own copy of its certificate with --previous-identity")
		}
		if err != nil {
			return err
		}
		r.found = &offered
	}
	return nil
}

// previousKey returns the key of the lost service, or "" if the member has not named it.
func (r *recoveryCheck) previousKey() (string, error) {
	switch {
	case r.found != nil:
		return r.found.Fingerprint(), nil
	case r.previous == "":
		return "", nil
	}
	return trusted.FirstFingerprint(r.previous)
}

// findLineage finds the keys of which a member's share must name one. It comes after findPrevious.
func (r *recoveryCheck) findLineage(ctx context.Context, cl *client.Client, id synod.MemberID) error {
	previous, err := r.previousKey()
	if err != nil {
		return err
	}
	named := []string{previous}
	if command.IsTrustFile(r.policy) {
		named = append(named, r.policy.Service[0].Value)
	}
	service, err := trusted.ParseList(cl.ServiceCertificate())
	if err != nil {
		return err
	}
	member := records.Member{State: r.env.State(), Client: cl, ID: id}
	r.lineage, err = member.Lineage(ctx, service[0].Fingerprint(), named...)
	if signing.ReasonOf(err) == signing.ReasonNotMember { // the node would refuse the share, but could read it first
		r.lineage = named
		return nil
	}
	return err
}

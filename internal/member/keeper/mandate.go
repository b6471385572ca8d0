package keeper

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/consortium/delegation"
	"synod/internal/crypto/trusted"
	"synod/internal/member/monitor"
	"synod/internal/store/founding"
	"synod/internal/store/wholefile"
	"synod/internal/trust/succession"
)

// mandate says which parts of the set-up have ended since. Only the running service can tell that, and a
// candidate could deny it, so the keeper has it on its disk.
type mandate struct {
	Revoked bool `json:"revoked,omitempty"`
	// FormerHosts has the fingerprints of the named hosts that are no members any more.
	FormerHosts []string `json:"former_hosts,omitempty"`
}

var (
	errRevoked = &refusal{"the service refuses the keeper's key, which the member has revoked or replaced", delegation.RemedySetup}
	errNoHost  = &refusal{"no host that the keeper trusts is still a member, so nobody can sign the new key of a recovery", delegation.RemedySetup}
)

func (o Options) readMandate() (mandate, error) {
	var m mandate
	text, err := textfile.Read(o.path(mandateFile))
	if errors.Is(err, fs.ErrNotExist) {
		return m, nil
	}
	if err == nil {
		err = textfile.UnmarshalUnique(text, &m)
	}
	if err != nil {
		return m, fmt.Errorf("%s: %w: run synod keeper setup with a new --dir", o.path(mandateFile), err)
	}
	return m, nil
}

// saveMandate writes the file if it is out of date.
func (k *Keeper) saveMandate() error {
	saved, err := k.options.readMandate()
	if err == nil && saved.Revoked == k.mandate.Revoked && slices.Equal(saved.FormerHosts, k.mandate.FormerHosts) {
		return nil
	}
	return wholefile.WriteJSON(k.options.path(mandateFile), k.mandate)
}

// noteHosts looks for the hosts among the members, if these have changed. Otherwise, an operator whom the
// members have dismissed could still get their shares.
func (k *Keeper) noteHosts(ctx context.Context, cl *client.Client, anchor *founding.Anchor) error {
	// A node also shows a removal that is not committed, so a host may come back without a change of the digest.
	if k.hostsSeenAt == anchor.Tables.Members && len(k.mandate.FormerHosts) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, k.settings.Timeout)
	defer cancel()
	members, err := cl.Members(ctx)
	if err != nil {
		return err
	}
	var present []string
	for _, m := range members {
		member, err := trusted.Parse([]byte(m.Certificate))
		if err == nil { // a host's certificate can be read
			present = append(present, member.Fingerprint())
		}
	}
	k.mandate.FormerHosts = succession.Without(k.hosts, present)
	k.hostsSeenAt = anchor.Tables.Members
	return nil
}

// presentHosts returns the fingerprints of those who may vouch for a recovery. Seats replace the named hosts:
// a host stays a member when it loses its seat, and the member may have named all operators.
func (k *Keeper) presentHosts(state *monitor.State) []string {
	if len(state.Seats()) == 0 {
		return succession.Without(k.hosts, k.mandate.FormerHosts)
	}
	var hosts []string
	for _, s := range state.Seats() {
		if s.HostKey != "" {
			hosts = append(hosts, s.HostKey)
		}
	}
	return hosts
}

// checkHosts refuses if a recovery on virtual nodes would wait for ever.
func (k *Keeper) checkHosts(state *monitor.State) error {
	if !state.Baseline.Anchor.Hardware && len(k.presentHosts(state)) == 0 {
		return errNoHost
	}
	return nil
}

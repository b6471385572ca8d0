package state

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod/client"
	"synod/internal/consortium/servicefile"
	"synod/internal/consortium/signing"
)

// proposalsMax is the number of proposals whose digests are kept. An older one counts as unread.
const proposalsMax = 200

var errTwoTexts = errors.New("the service has shown you two different texts")

// SawProposal remembers what a proposal does to the members and the firmware, as the user has first written or
// read it. A ballot names only an ID. So a service could show a harmless text for the review, and another for
// the signature. The error says that it has done so.
//
// Commands that only read must work without a directory for state, so a failure to save is no error.
func (d Dir) SawProposal(ctx context.Context, cl *client.Client, id string, body []byte) error {
	shown, err := digestsOf(id, body)
	if err != nil {
		return err
	}
	key, err := keyOf(cl.ServiceCertificate())
	if err != nil {
		return err
	}
	_ = d.update(ctx, key, func(m *memory) { //nolint:errcheck // see above
		first, err := d.firstText(m, shown)
		if err == nil && first != shown {
			m.Proposals = append(m.Proposals[max(0, len(m.Proposals)+1-proposalsMax):], shown)
		}
	})
	_, err = d.HasSeenProposal(cl, id, body)
	if errors.Is(err, errTwoTexts) {
		return err
	}
	return nil
}

// HasSeenProposal reports whether SawProposal has saved this text. If it has saved another, that is an error.
func (d Dir) HasSeenProposal(cl *client.Client, id string, body []byte) (bool, error) {
	shown, err := digestsOf(id, body)
	if err != nil {
		return false, err
	}
	key, err := keyOf(cl.ServiceCertificate())
	if err != nil {
		return false, err
	}
	m, err := d.memory(key)
	if err != nil {
		return false, err
	}
	first, err := d.firstText(m, shown)
	return err == nil && first.Members != "" && (first.Firmware != "" || !signing.AddsMeasurements(body)), err
}

func digestsOf(id string, body []byte) (servicefile.Proposal, error) {
	members, err := signing.ActionsDigest(body)
	return servicefile.Proposal{ID: strings.ToLower(id), Members: members, Firmware: signing.MeasurementsDigest(body)}, err
}

// firstText returns the saved digests of a proposal, which may be empty. The error says that these are of another text.
func (d Dir) firstText(m *memory, shown servicefile.Proposal) (servicefile.Proposal, error) {
	first := d.oldProposal(shown.ID)
	i := slices.IndexFunc(m.Proposals, func(p servicefile.Proposal) bool { return p.ID == shown.ID })
	if i >= 0 {
		first = m.Proposals[i]
	}
	if (first.Members != "" && first.Members != shown.Members) || (first.Firmware != "" && first.Firmware != shown.Firmware) {
		return first, fmt.Errorf("%w of proposal %s: tell the other members", errTwoTexts, shown.ID)
	}
	return first, nil
}

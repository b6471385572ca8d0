package recovery

import (
	"errors"
	"fmt"
	"slices"

	"synod/internal/store/founding"
	"synod/internal/store/secrets"
)

// ErrOtherShare refuses a share that the node may have taken from another service, in which the member uses the same encryption key.
var ErrOtherShare = errors.New("the share is not of the service that you are recovering, so it was not sent")

// CheckShare returns an error that wraps ErrOtherShare, unless a share is of this service or names none. lineage is Known.Lineage.
func (o *Offer) CheckShare(share secrets.Share, lineage []string) error {
	if !share.NamesService() || slices.ContainsFunc(o.ownKeys(lineage), share.IsOf) {
		return nil
	}
	path := o.Path()
	claimed := slices.IndexFunc(path, share.IsOf)
	if claimed < 0 {
		return fmt.Errorf("%w: tell the other members that the node has asked for your share of another service", ErrOtherShare)
	}
	return fmt.Errorf("%w: only the node says that the service once had the share's key %.64q. If your own files or another member confirm that, name this key as the lost one",
		ErrOtherShare, path[claimed])
}

// ownKeys adds the later keys to those that a member knows, because it may have missed recoveries.
//
// A node can invent the recoveries in its offer, and name the key of another service there, even as its own. So a later
// key counts only if that key itself has signed that it follows a known one. Nothing in an offer can prove an earlier key.
func (o *Offer) ownKeys(lineage []string) []string {
	keys := slices.Clone(lineage)
	for _, r := range slices.Backward(o.recoveries) {
		if slices.Contains(keys, r.Previous.ServiceKey) && founding.IsSignedBy(r.row, r.ServiceKey) {
			keys = append(keys, r.ServiceKey)
		}
	}
	return keys
}

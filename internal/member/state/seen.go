package state

import (
	"synod"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/servicefile"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/trusted"
	"synod/internal/store/founding"
)

// Seen returns the strictest facts that the directory has about a service's key. They are empty for an unknown
// key.
func (d Dir) Seen(key string) (*recovery.Seen, error) {
	k, err := d.read(key)
	if err != nil {
		return nil, err
	}
	d.addStoredRemovals(k.memory)
	return k.seen(), nil
}

// SeenWith is Seen with the anchor of another file, and with that file's bans. That is also the way around an earlier
// release's damaged anchor, but around no other damaged file: those have the bans and the votes.
func (d Dir) SeenWith(key, anchorFile string) (*recovery.Seen, error) {
	k, err := d.readDespiteAnchor(key)
	if err != nil {
		return nil, err
	}
	other, err := readAnchorFile(anchorFile)
	if err != nil {
		return nil, err
	}
	seen := k.seen()
	seen.Anchor = other.Anchor
	if other.Key == k.Key {
		seen.Baseline.AddBans(other.Baseline)
	}
	return seen, nil
}

func (k *known) seen() *recovery.Seen {
	seen := &recovery.Seen{
		Anchor: k.Anchor, Latest: k.Newest, Baseline: k.Baseline, Votes: k.Undecided(),
		At: k.At, ReplacedBy: k.ReplacedBy, Passed: k.Passed, Accepted: k.Consents,
	}
	seen.JoinPolicyOutdated = k.Newest != nil && isOnHardware(k.Newest, k.Baseline) && (k.Newest.Tables.JoinPolicy != k.Baseline.ShownDigest || k.HasLaterRules())
	seen.Committed, seen.OtherViews = k.committed()
	return seen
}

// isOnHardware does not rest on the anchor alone, which is the service's word.
func isOnHardware(a *founding.Anchor, b recovery.Baseline) bool { return a.Hardware || b.IsKnown() }

// committed returns the values of recovery.Seen.Committed and OtherViews.
func (k *known) committed() (newest synod.TxID, otherViews []synod.TxID) {
	var all servicefile.Transactions
	for _, m := range k.marks {
		if !k.hasSettled(m) {
			all = all.With(servicefile.Transaction{TxID: m.tx})
		}
	}
	return all.Newest()
}

// ForReview returns what signing.Judge reads of the directory.
func (d Dir) ForReview() signing.State { return signing.State{Seen: d.Seen, Rows: d.Rows} }

// keyOf returns the key of the first service in a PEM text.
func keyOf(certificate []byte) (string, error) {
	services, err := trusted.ParseList(certificate)
	if err != nil {
		return "", err
	}
	return services[0].Fingerprint(), nil
}

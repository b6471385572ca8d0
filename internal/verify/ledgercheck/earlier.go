package ledgercheck

import (
	"context"
	"slices"

	"synod/internal/crypto/trusted"
)

// TrustingEarlier is Trusting for a copy of the ledger that may end before a recovery, such as a backup. It also
// accepts the keys of EarlierOf, if the recovery has kept the last transaction that such a key has signed.
func TrustingEarlier(keys trusted.List) Checker {
	return func(ctx context.Context, o Options, dirs ...string) (*Report, error) {
		o.earlier = EarlierOf(keys)
		return Verify(ctx, withEarlier(keys, o.earlier), o, dirs...)
	}
}

// EarlierOf returns the earlier keys of the identities. A key that the user has also listed has no limit, and is left out.
func EarlierOf(keys trusted.List) []trusted.Earlier {
	var all []trusted.Earlier
	for _, id := range keys {
		all = append(all, id.Earlier()...)
	}
	return slices.DeleteFunc(all, func(key trusted.Earlier) bool { return keys.HasKey(key.Fingerprint()) })
}

// withEarlier adds earlier keys without their limits, which the run must have in Options.earlier.
func withEarlier(keys trusted.List, earlier []trusted.Earlier) trusted.List {
	all := slices.Clone(keys)
	for _, key := range earlier {
		all = append(all, trusted.FromCertificate(key.Certificate()))
	}
	return all
}

// endWasKept refuses a ledger that an earlier key has signed beyond its limit.
func (d *reader) endWasKept() error {
	r := d.report
	for _, key := range d.options.earlier {
		if r.Trusted == nil || key.Fingerprint() != *r.Trusted {
			continue
		}
		err := key.Covers(r.Good)
		if err != nil {
			return &Mismatch{err.Error(), "these files are of the service before the recovery: get the ledger of the recovered one"}
		}
	}
	return nil
}

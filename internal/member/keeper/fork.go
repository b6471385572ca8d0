package keeper

import (
	"context"
	"slices"

	"synod/internal/consortium/signing"
	"synod/internal/member/monitor"
)

// otherSigned returns the key of a recovery whose succession the keeper has signed, and which is neither the followed
// service, nor known to come before or after it. It returns "" if there is none.
func (k *Keeper) otherSigned(state *monitor.State) (string, error) {
	all, err := k.options.ownState().Records(k.memberKey())
	if err != nil || all.Of(monitor.Fingerprint(state.Verified)) != nil {
		return "", err
	}
	for _, key := range state.Verified.Previous {
		r := all.Of(key)
		if r != nil && len(r.Successions) > 0 && !slices.Contains(state.Verified.Previous, r.Floor().ServiceKey) {
			return r.Floor().ServiceKey, nil
		}
	}
	return "", nil
}

// leave moves the records from a recovery that has lost to the service that a majority has signed instead. The monitor
// has proven that this has all that the keeper has seen of the lost service.
//
// The keeper's signature for the loser still exists, so it must never sign a second succession of the same keys. These
// are marked as abandoned, and the caller has replaced the trust file that named one of them.
func (k *Keeper) leave(ctx context.Context, loser string, state *monitor.State) error {
	k.signed = nil
	for _, dir := range k.stateDirs() { // the keeper's own comes last, so that it repeats this after a crash
		err := dir.UpdateRecords(ctx, k.memberKey(), func(text []byte) ([]byte, error) {
			all, err := signing.ParseRecords(text)
			if err != nil {
				return nil, err
			}
			r := all.Of(loser)
			if r == nil || r.Floor().ServiceKey != loser {
				return text, nil // the member has gone on by itself
			}
			for i := range r.Keys {
				r.Keys[i].Abandoned = true
			}
			r.Keys = append(r.Keys, signing.Key{Fingerprint: k.trust.Service[0].Value, First: k.trust.Consortium})
			r.Certificate = state.Verified.ServiceCertificate
			r.Root = state.Verified.Root
			r.Consortium = k.trust.Consortium
			r.Successions = nil
			return all.Encode()
		})
		if err != nil {
			return err
		}
	}
	return nil
}

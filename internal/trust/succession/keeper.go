package succession

import (
	"slices"

	"synod/internal/govwire"
)

// keeperCounts reports whether a keeper's statement counts as its member's. That is so for the keeper that
// the file names, and for each one that the member has named for this service since the floor.
//
// A revocation since the floor changes nothing here, because whoever carries the statements can withhold it.
// Only a newer file excludes the keeper, or a client that has seen the revocation.
func (c *Chain) keeperCounts(s *Signed) bool {
	d := s.Delegation
	if d.Since >= c.file.Floor.TxID.SeqNo && c.keys[d.Header.Service] != nil {
		return true
	}
	return slices.ContainsFunc(c.file.Members, func(m Member) bool { return m.Key == s.SignerKey && m.Keeper == s.keeperKey })
}

// outdatedKeepers says why the file counts other keepers than the response at govwire.PathMembers has, or returns "".
func (c *Consortium) outdatedKeepers(members []byte, present []Member) (string, error) {
	listed, err := govwire.ParseMembers(members)
	if err != nil {
		return "", err
	}
	for _, m := range listed {
		if m.Keeper == nil {
			continue
		}
		floor := c.Floor.TxID.SeqNo
		if m.Keeper.Revoked >= floor {
			return revokedKeeper, nil
		}
		// The member has signed before the floor, and submitted after the file was written.
		if hasKeeper(present, m.Keeper.Key) && m.Keeper.Since < floor && !hasKeeper(c.Members, m.Keeper.Key) {
			return "the trust file lacks a member's keeper, and would not count its signature after a recovery", nil
		}
	}
	if slices.ContainsFunc(c.Members, func(m Member) bool { return m.Keeper != "" && !hasKeeper(present, m.Keeper) }) {
		return revokedKeeper, nil
	}
	return "", nil
}

const revokedKeeper = "the trust file is older than the revocation of a keeper, and still counts that keeper's signature"

func hasKeeper(members []Member, key string) bool {
	return key != "" && slices.ContainsFunc(members, func(m Member) bool { return m.Keeper == key })
}

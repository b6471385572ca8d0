package observe

import (
	"context"
	"slices"

	"synod/client"
	"synod/internal/base/printable"
	"synod/internal/govwire"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/trust/succession"
)

// readSuccession reads how far members have come with the succession to a key.
func readSuccession(ctx context.Context, c *client.Client, key string, listed []client.MemberInfo) (*plan.Succession, error) {
	list, err := c.Get(ctx, succession.Path, nil)
	if err != nil {
		return nil, err
	}
	messages, err := succession.ParseList(list.Body)
	if err != nil {
		return nil, err
	}
	present, err := c.Get(ctx, govwire.PathMembers, nil)
	if err != nil {
		return nil, err
	}
	members, err := succession.ParseMembers(present.Body)
	if err != nil {
		return nil, err
	}
	needed, unsigned := succession.Missing(messages, key, members)
	if needed == 0 {
		// The server never asks again for this key, so an election must not be able to undo a signature.
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		return &plan.Succession{Signed: true}, c.WaitCommitted(ctx, list.TxID)
	}
	s := &plan.Succession{Needed: needed, Begun: len(unsigned) < len(members)}
	for _, m := range unsigned {
		s.Unsigned = append(s.Unsigned, printable.Escape(m.Comment))
	}
	keys := succession.Keys(unsigned)
	for _, m := range listed {
		if slices.Contains(keys, model.ServiceKey(m.Certificate)) {
			s.UnsignedIDs = append(s.UnsignedIDs, string(m.ID))
		}
	}
	return s, nil
}

package gov

import (
	"bytes"
	"sync"

	"synod"
	"synod/app"
	"synod/internal/store/tables"
)

// reportSizeMax bounds the memory for each member. A report takes about 2 kB.
const reportSizeMax = 8 << 10

// reports has each keeper's newest report. They are only in the primary's memory, because the ledger of
// a quiet service would otherwise consist of them. A new primary has them again after the keepers' next poll.
type reports struct {
	mu     sync.Mutex
	newest map[string]report // by member
}

type report struct {
	message   []byte
	createdAt uint64
}

// put keeps the newer report, because anybody can send an old one again. One from the future
// gives way, or a keeper's clock that was wrong once would hide all later reports.
func (r *reports) put(member string, next report, now uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.newest == nil {
		r.newest = map[string]report{}
	}
	last := r.newest[member].createdAt
	if next.createdAt >= last || last > now {
		r.newest[member] = next
	}
}

func (r *reports) get(member string) []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.newest[member].message
}

// takeReport does not read the payload. The node only carries it to members, who verify the signature.
func (g *gov) takeReport(c *app.Context) error {
	signed := c.Caller.COSE
	if !byKeeper(c) {
		return synod.Errorf(403, synod.CodeAuthorizationFailed, "A report must be signed by the member's keeper.")
	}
	if len(signed.Envelope) > reportSizeMax {
		return synod.Errorf(413, synod.CodeRequestBodyTooLarge, "The report has %d bytes, and may have at most %d.", len(signed.Envelope), reportSizeMax)
	}
	now := uint64(g.now().Unix()) //nolint:gosec // after 1970
	g.reports.put(c.Caller.ID, report{bytes.Clone(signed.Envelope), signed.CreatedAt}, now)
	c.Status(204)
	return nil
}

// keeperMessagesJSON has a member's newest delegation, and the newest report of its keeper.
type keeperMessagesJSON struct {
	MemberID   synod.MemberID `json:"memberId"`
	Delegation tables.Bytes   `json:"delegation"`
	Report     tables.Bytes   `json:"report,omitempty"`
}

func (g *gov) listKeepers(c *app.Context) error {
	list := []keeperMessagesJSON{}
	err := each(c.Tx(), tables.Keepers, func(id string, row tables.Keeper) error {
		if c.Tx().Has(tables.Members, []byte(id)) {
			list = append(list, keeperMessagesJSON{synod.MemberID(id), row.Delegation, g.reports.get(id)})
		}
		return nil
	})
	if err != nil {
		return errTable(err)
	}
	return c.JSON(values(list))
}

package founding

import (
	"strings"
	"sync"

	"synod"
	"synod/internal/store/tables"
)

// Snapshot is a State without writes of its own.
type Snapshot interface {
	State
	ReadVersion() synod.TxID
}

// DigestCache keeps the last result of DigestsOf, which reads all modules and users: anybody can ask
// a node for it. The zero value is ready, and safe for concurrent use.
type DigestCache struct {
	mu      sync.Mutex
	at      synod.TxID // guarded by mu, like digests
	digests Digests
}

// Of is DigestsOf. joinPolicy must be the same in all calls.
func (c *DigestCache) Of(tx Snapshot, joinPolicy []string) (Digests, error) {
	// The states of one view are of one history, so this names the tables' content, also after a rollback.
	at := synod.TxID{View: tx.ReadVersion().View}
	tx.EachMap(func(name string, version synod.SeqNo, _ int) bool {
		if strings.HasPrefix(name, tables.GovPrefix) || tables.IsRule(name) || name == tables.Shares {
			at.SeqNo = max(at.SeqNo, version)
		}
		return true
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	if at != c.at || at.SeqNo == 0 {
		digests, err := DigestsOf(tx, joinPolicy)
		if err != nil {
			return digests, err
		}
		c.at, c.digests = at, digests
	}
	return c.digests, nil
}

package founding

import (
	"strings"
	"sync"

	"synod"
	"synod/internal/base/holders"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Snapshot is a State without writes of its own.
type Snapshot interface {
	State
	kv.Versioned
}

// DigestCache keeps the last result of DigestsOf, which reads all modules and users: anybody can ask
// a node for it. The zero value is ready, and safe for concurrent use.
type DigestCache struct {
	mu      sync.Mutex
	at      kv.CacheKey // guarded by mu, like all below
	access  []string    // names of the access tables; they change only with a table of governance
	digests Digests
}

// Of is DigestsOf with JoinPolicyTables. nativeAccess must be the same in all calls.
func (c *DigestCache) Of(tx Snapshot, nativeAccess ...string) (Digests, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.keyOf(tx).Matches(c.at) {
		return c.digests, nil
	}
	digests, err := DigestsOf(tx, JoinPolicyTables, nativeAccess...)
	if err != nil {
		return digests, err
	}
	c.access = accessNames(tx, nativeAccess)
	c.at, c.digests = c.keyOf(tx), digests
	return digests, nil
}

// keyOf returns a key that changes with each write to a table that the digests cover. The caller holds mu.
func (c *DigestCache) keyOf(tx Snapshot) kv.CacheKey {
	var last synod.SeqNo
	tx.EachMap(func(name string, version synod.SeqNo, _ int) bool {
		if strings.HasPrefix(name, tables.GovPrefix) || tables.IsRule(name) || name == tables.Shares || name == holders.GivenPermits || grantsAccess(c.access, name) {
			last = max(last, version)
		}
		return true
	})
	return kv.CacheKeyOf(tx).WrittenAt(last)
}

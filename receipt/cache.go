package receipt

import (
	"crypto/sha256"
	"sync"
)

// cacheMax is the number of results in a Cache.
const cacheMax = 4096

// Cache has the results of recent signature checks. The zero value is ready, and safe for
// concurrent use, also with different Options.
type Cache struct {
	mu      sync.Mutex
	results map[[3][32]byte]func() error // guarded by mu; by the digests of a check's inputs
}

// once returns the result of check, which must depend only on its inputs: at most three.
func (c *Cache) once(check func() error, inputs ...[]byte) error {
	if c == nil {
		return check()
	}
	var key [3][32]byte
	for i, input := range inputs {
		key[i] = sha256.Sum256(input)
	}
	c.mu.Lock()
	result := c.results[key]
	if result == nil {
		if c.results == nil || len(c.results) == cacheMax {
			c.results = map[[3][32]byte]func() error{}
		}
		result = sync.OnceValue(check)
		c.results[key] = result
	}
	c.mu.Unlock()
	return result()
}

package memo

import "sync"

// sizeMax bounds the bytes of the inputs in one Cache. It is enough for about 1,500 signed statements.
const sizeMax = 4 << 20

// Cache has the results of one function by their whole input. When it is full, it begins again.
// The zero value is ready, and safe for concurrent use.
type Cache[T any] struct {
	mu      sync.Mutex
	results map[string]T // guarded by mu, like size
	size    int
}

// Get returns the earlier result for an input, or that of compute. It remembers no error.
// Callers share the result, and must not change it.
func (c *Cache[T]) Get(input []byte, compute func() (T, error)) (T, error) {
	c.mu.Lock()
	result, known := c.results[string(input)]
	c.mu.Unlock()
	if known {
		return result, nil
	}
	result, err := compute()
	if err != nil || len(input) > sizeMax {
		return result, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.results == nil || c.size+len(input) > sizeMax {
		c.results = map[string]T{}
		c.size = 0
	}
	c.results[string(input)] = result
	c.size += len(input)
	return result, nil
}

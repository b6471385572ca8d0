package entries

import (
	"sync"
	"sync/atomic"
)

// inParallel calls do for 0 to n-1. It returns the first index that failed, with its error, or n.
func inParallel(n, workers int, do func(i int) error) (int, error) {
	var next atomic.Int64
	var running sync.WaitGroup
	errs := make([]error, n)
	for range min(n, workers) {
		// Goroutine: takes indexes in order. It ends when none is left or one has failed; Wait is below.
		running.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				errs[i] = do(i)
				if errs[i] != nil {
					next.Store(int64(n))
				}
			}
		})
	}
	running.Wait()
	for i, err := range errs {
		if err != nil {
			return i, err
		}
	}
	return n, nil
}

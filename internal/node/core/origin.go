package core

import (
	"math"
	"sync/atomic"
)

// Origin is the seqno of the service's first transaction: 1, or the first after the last recovery.
// Entries before it belong to earlier services. Any goroutine may read it.
type Origin struct{ atomic.Uint64 }

// UnknownOrigin returns the origin of a node that has not founded or joined a service yet. It lies
// after every seqno, so that no entry counts as one of this service.
func UnknownOrigin() *Origin {
	o := &Origin{}
	o.Store(math.MaxUint64)
	return o
}

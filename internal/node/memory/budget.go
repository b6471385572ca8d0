package memory

const (
	// TotalMin is the smallest budget, in bytes. With less, a node has no room for its own tables.
	TotalMin = 128 << 20
	// base is what a node needs without state or load, in bytes.
	base = 32 << 20
)

// Budget has the shares of a node's memory, in bytes.
type Budget struct {
	Total  int64  // at which the node would be killed
	Source string // what has set Total

	State       int64 // all keys and values, with the memory that the store needs to find them
	Clients     int64 // requests and responses; the default of client_memory_limit
	Historical  int64 // earlier states; the default of historical_cache_soft_limit
	Uncommitted int64 // transactions that wait for their commit
	Scripts     int64 // the heaps of all engines, running or idle
	Buffer      int64 // each smaller queue or cache, such as the messages that wait for one peer
}

// Divide returns the budget of a node that has total bytes, or TotalMin if that is more.
func Divide(total int64, source string) Budget {
	total = max(total, TotalMin)
	// Load does not grow with the state. So work gets a quarter of the first GiB, and a sixteenth of the rest.
	part := min(total/4, 192<<20+total/16) / 32
	b := Budget{
		Total:       total,
		Source:      source,
		Clients:     min(8*part, 256<<20),
		Historical:  min(4*part, 512<<20),
		Uncommitted: min(3*part, 128<<20),
		Scripts:     13 * part,
		Buffer:      min(part, 64<<20),
	}
	// Buffers are seldom full together.
	work := b.Clients + b.Historical + b.Uncommitted + b.Scripts + 4*b.Buffer
	// With less garbage than a tenth of the live memory, the node would do little but collect it.
	b.State = b.Soft()/11*10 - base - work
	return b
}

// Soft returns the memory below which the node keeps itself. The rest is for its code, for the
// kernel's buffers, and for what the node allocates during a collection of garbage.
func (b Budget) Soft() int64 { return b.Total / 10 * 9 }

package memory

const (
	// TotalMin is the smallest budget, in bytes. With less, a node has no room for its own tables.
	TotalMin = 128 << 20
	// base is what a node needs without state or load, in bytes.
	base = 32 << 20
	// clientsMax is the most for clients, in bytes. Like the other maximums, it is enough for any load.
	clientsMax = 256 << 20
	// unpackedMax is the most for unpacked batches, in bytes.
	unpackedMax = 64 << 20
	// recordsMax is the most for the records of idempotency keys, in bytes.
	recordsMax = 64 << 20
	// historicalMax is the most for earlier states, in bytes (CCF: src/host/configuration.h, historical_cache_soft_limit).
	historicalMax = 512 << 20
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
	Signatures  int64 // verified signatures, for receipts
	Feeds       int64 // transactions that feeds have read and not sent
	Queue       int64 // the messages that wait for one peer
	Forwarding  int64 // applications' requests on their way to the primary
	Calls       int64 // all requests to or from one peer, with those of members
	Records     int64 // idempotency keys with their responses; a part of State
	Unpacked    int64 // batches of synod-ledger; a part of Scripts, because it runs none for its application

	// HistoricalMax is what earlier states may have while the state leaves room; see Spare.
	HistoricalMax int64
}

// Divide returns the budget of a node that has total bytes, or TotalMin if that is more.
func Divide(total int64, source string) Budget {
	total = max(total, TotalMin)
	// Load does not grow with the state. So work gets a quarter of the first GiB, and a sixteenth of the rest.
	part := min(total/4, 192<<20+total/16) / 32
	b := Budget{
		Total:       total,
		Source:      source,
		Clients:     min(8*part, clientsMax),
		Historical:  min(4*part, historicalMax),
		Uncommitted: min(3*part, 128<<20),
		Scripts:     13 * part,
		Signatures:  min(2*part, 104<<20),
		Feeds:       2 * part,
		Queue:       min(2*part, 64<<20),
		Forwarding:  min(2*part, 64<<20),

		HistoricalMax: historicalMax,
	}
	b.Calls = b.Forwarding + max(b.Forwarding, 32<<20) // room for the largest proposal
	b.Unpacked = min(b.Scripts/2, unpackedMax)         // a text is copied while it grows
	// Queues, forwarding and feeds fill only while a receiver is slow, so one of them is counted.
	work := b.Clients + b.Historical + b.Uncommitted + b.Scripts + b.Signatures + b.Queue
	// With less garbage than a tenth of the live memory, the node would do little but collect it.
	b.State = b.Soft()/11*10 - base - work
	b.Records = min(b.State/32, recordsMax) // a full state may exceed its limit by this much
	return b
}

// Large returns the budget of a node whose shares have reached their maximums. It is for services in tests.
func Large() Budget { return Divide(64<<30, SourceAssumed) }

// Spare returns what scripts may use beyond their share while the state has so many bytes, and so may
// earlier states. Both give it back within seconds. The last third lets the state grow meanwhile.
func (b Budget) Spare(state int64) int64 { return max(b.State-state, 0) / 3 }

// Soft returns the memory below which the node keeps itself. The rest is for its code, for the
// kernel's buffers, and for what the node allocates during a collection of garbage.
func (b Budget) Soft() int64 { return b.Total / 10 * 9 }

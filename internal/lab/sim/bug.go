package sim

// Bug is a mistake that a test adds to the simulated world, to check that the simulation
// finds it. TestMutants adds mistakes to the nodes' own code.
type Bug int

// The mistakes.
const (
	NoBug              Bug = iota
	ReuseName              // a new node gets the raft name of a crashed node
	ForgetVote             // a node restarts without its vote and its log
	ChangeEntry            // an entry is changed during its transfer
	WrongRoot              // a node signs a root that is not its tree's
	EarlySecrets           // a joining node gets the ledger secrets before the commit that makes it trusted
	UnsignedSnapshot       // a joining node begins with a state that no committed signature covers
	ChangedSnapshot        // a joining node begins with a state in which one row was changed
	StaleRead              // a linearizable read is not confirmed by a majority
	ConfirmUncommitted     // a client is told that its write is committed when it is only ordered
	UnverifiedOffer        // a node resumes from a snapshot in which one row was changed
	UncommittedOffer       // a node resumes from a snapshot that no committed signature covers
)

// Bugs has all mistakes by name.
var Bugs = map[string]Bug{
	"a raft name is used again":         ReuseName,
	"a node forgets its vote":           ForgetVote,
	"an entry is changed on its way":    ChangeEntry,
	"another root is signed":            WrongRoot,
	"secrets before trust is committed": EarlySecrets,
	"an unsigned snapshot is accepted":  UnsignedSnapshot,
	"a changed snapshot is accepted":    ChangedSnapshot,
	"a read asks no majority":           StaleRead,
	"an uncommitted write is confirmed": ConfirmUncommitted,
	"an unverified offer is taken":      UnverifiedOffer,
	"an uncommitted offer is taken":     UncommittedOffer,
}

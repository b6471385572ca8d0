package holders

// A permit is a right that an application names by an ID, such as a workload's approval or an owner's grant. An ID is
// never used again. Its row is true, or false once the permit has ended. The row stays, so a member learns of the
// end even if it has never seen the permit in force.
const (
	VotedPermits = "public:ccf.gov.synod.permits"
	GivenPermits = "public:synod-permits" // which the application writes
)

// PermitTables has both tables. A permit has ended if one of them says so.
var PermitTables = []string{VotedPermits, GivenPermits}

// EndPermit is the action that writes false for its argument id. A constitution that uses permits must have it.
const EndPermit = "end_permit"

// PermitKey returns the key of a permit's row in tables.Suspensions.
func PermitKey(id string) string { return "permit:" + id }

// Lister is a transaction.
type Lister interface {
	ForEach(table string, visit func(key, value []byte) bool)
}

// HasPermits reports whether a service has ever had one.
func HasPermits(tx Lister) (found bool) {
	for _, table := range PermitTables {
		tx.ForEach(table, func(_, _ []byte) bool {
			found = true
			return false
		})
	}
	return found
}

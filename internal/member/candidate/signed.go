package candidate

import (
	"time"

	"synod/internal/trust/succession"
)

// lately is how long members' signatures count as those of the restore that a command is about.
const lately = 24 * time.Hour

// Signatures says who has signed a key as a successor. Nothing has verified that, so it only decides whether a command waits.
type Signatures struct {
	ByKeepers, ByMembers bool
	// Lately says that a member has signed in person within a day. A restore needs such a signature, because keepers approve no loss.
	Lately bool
}

// SignaturesOf reads the result of Messages.
func SignaturesOf(messages [][]byte, key string, now time.Time) (found Signatures) {
	for _, message := range messages {
		s, err := succession.Parse(message)
		switch {
		case err != nil || s.Kind != succession.KindSuccession || s.Identity.Fingerprint() != key:
		case s.Delegation != nil:
			found.ByKeepers = true
		default:
			found.ByMembers = true
			found.Lately = found.Lately || now.Sub(s.CreatedAt) < lately
		}
	}
	return found
}

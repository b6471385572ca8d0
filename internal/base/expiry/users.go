package expiry

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"synod/internal/base/sha256hex"
)

// namedMax is the number of users that a Group names.
const namedMax = 10

// User describes the certificate or token of a user.
type User struct {
	What       string // such as "the certificate of a user"
	Name       string // may be empty
	Begin, End time.Time
	Advice     string
	DropsData  bool // its holder drops what the service refuses
}

// OfUser describes the certificate of a user that members have added. Such certificates are public.
func OfUser(cert *x509.Certificate) User {
	return User{
		What: "the certificate of a user", Name: fmt.Sprintf("%.40q %.8s", cert.Subject.CommonName, sha256hex.Sum(cert.Raw)),
		Begin: cert.NotBefore, End: cert.NotAfter, Advice: "To renew it, or to learn who must agree, the user runs: synod user renew NAME",
	}
}

// Group is the users of one kind whose credentials end on one day. A warning for each of a thousand users
// would push alerts out of the queues.
type Group struct {
	What      string    `json:"what"`
	End       time.Time `json:"not_after"` // the first
	Count     int       `json:"count"`
	Names     []string  `json:"names,omitempty"` // of the first users
	Advice    string    `json:"advice"`
	DropsData bool      `json:"drops_data"`
}

// Subject names the credentials, before a Phrase.
func (g Group) Subject() string {
	names := strings.Join(g.Names, ", ")
	switch {
	case len(g.Names) == 0 && g.Count > 1:
		names = fmt.Sprintf("%d on that day", g.Count)
	case len(g.Names) == 0:
		return g.What
	case g.Count > len(g.Names):
		names += fmt.Sprintf(", and %d more", g.Count-len(g.Names))
	}
	return g.What + " (" + names + ")"
}

// Tally groups the users whose ends are announced at the time Now. Its size does not grow with their number.
type Tally struct {
	Now    time.Time
	groups map[string]Group
}

// Add takes any user.
func (t *Tally) Add(u User) {
	if !Announced(u.Begin, u.End, t.Now) {
		return
	}
	if t.groups == nil {
		t.groups = map[string]Group{}
	}
	key := u.What + u.End.UTC().Format(time.DateOnly)
	g := t.groups[key]
	if g.Count == 0 || u.End.Before(g.End) {
		g.End = u.End.UTC()
	}
	g.What, g.Advice, g.DropsData = u.What, u.Advice, g.DropsData || u.DropsData
	g.Count++
	if u.Name != "" && len(g.Names) < namedMax {
		g.Names = append(g.Names, u.Name)
	}
	t.groups[key] = g
}

// Groups returns the groups, the earliest end first.
func (t *Tally) Groups() []Group {
	all := slices.AppendSeq([]Group{}, maps.Values(t.groups))
	slices.SortFunc(all, func(a, b Group) int { return cmp.Or(a.End.Compare(b.End), cmp.Compare(a.What, b.What)) })
	return all
}

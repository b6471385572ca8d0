package ledgerapp

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/app"
	"synod/internal/base/holders"
	"synod/internal/ledgerapp/wire"
)

const (
	nameMax      = 256 // bytes of a user's ID, a role's name, or an action
	usersMax     = 100_000
	userRolesMax = 32
)

// Members and administrators each have a map of users; see holders.LaterRow.
var (
	granted  = app.MapOf[string, user](wire.GrantedMap)
	assigned = app.MapOf[string, []string](wire.AssignedMap)
)

// user has no roles if it does not exist.
type user struct {
	id     string
	Roles  []string `json:"roles"`
	Tenant string   `json:"tenant_id"`
}

func (u user) administers() bool { return slices.Contains(u.Roles, wire.Administrator) }

func userOf(tx app.Tx, id string) (user, error) {
	u, _, err := granted.Get(tx, id)
	later, _ := holders.LaterRow(tx, []byte(id))
	if err == nil && later == holders.Assigned {
		u.Roles, _, err = assigned.Get(tx, id)
	}
	for i, role := range u.Roles {
		u.Roles[i], _ = wire.BuiltInRole(role)
	}
	u.id = id
	return u, err
}

// eachUser visits every user at least once, until visit returns false. visit must not write.
func eachUser(tx app.Tx, visit func(user) bool) (err error) {
	more := true
	for _, m := range []string{granted.Name(), assigned.Name()} {
		tx.ForEach(m, func(id, _ []byte) bool {
			if more {
				var u user
				u, err = userOf(tx, string(id))
				more = err == nil && visit(u)
			}
			return more
		})
	}
	return err
}

// assign replaces the roles of a user.
func assign(tx app.Tx, id string, names []string) error {
	if len(names) == 0 {
		tx.Delete(validityMap, []byte(id))
	}
	if len(names) == 0 && tx.Has(givenMap, []byte(id)) {
		tx.Delete(givenMap, []byte(id))
	}
	if len(names) == 0 && !tx.Has(granted.Name(), []byte(id)) {
		return assigned.Delete(tx, id)
	}
	return assigned.Put(tx, id, append([]string{}, names...))
}

var hexPairs = regexp.MustCompile(`(?i:[0-9a-f]{2}:){15}`)

type userPath struct {
	versioned
	ID string `path:"userId" json:"-"`
}

// Validate refuses IDs that are mistakes, such as the SHA-1 fingerprint that OpenSSL prints by default.
func (in userPath) Validate() error {
	if in.ID != strings.TrimSpace(in.ID) || hexPairs.MatchString(in.ID) && !wire.IsFingerprint(in.ID) {
		return fmt.Errorf("%.130q is no user ID. Use the object ID in the user's tokens, or the 32 hex pairs from openssl x509 -fingerprint -sha256", in.ID)
	}
	return wire.CheckName("user ID", in.ID, nameMax)
}

// userForm is one of the two sets of routes for users. The older one knows a single role.
type userForm struct {
	path     string
	allRoles bool
}

func (f userForm) show(u user) wire.User {
	if f.allRoles {
		return wire.User{UserID: u.id, AssignedRoles: u.Roles}
	}
	strongest := slices.MaxFunc(u.Roles, func(a, b string) int { return cmp.Compare(rightsOfRole[a], rightsOfRole[b]) })
	return wire.User{UserID: u.id, AssignedRole: strongest}
}

type userRange struct {
	nameRange
	Expiry bool `query:"expiry,optional"` // adds notAfter and suspended, which Azure's responses lack
}

func (f userForm) list(c *app.Context, in userRange) (wire.Users, error) {
	ids, next := in.names(c, "", granted.Name(), assigned.Name())
	out := wire.Users{LedgerUsers: []wire.User{}, NextLink: next}
	for _, id := range ids {
		u, err := userOf(c.Tx(), id)
		if err != nil {
			return out, err
		}
		if len(u.Roles) == 0 {
			continue
		}
		shown := f.show(u)
		shown.Suspended = in.Expiry && len(holders.InForce(c.Tx(), holders.RolesKey(id))) > 0
		dates := validityOf(c, id)
		if in.Expiry && dates != (validity{}) {
			shown.NotAfter = time.Unix(dates.end, 0).UTC()
		}
		out.LedgerUsers = append(out.LedgerUsers, shown)
	}
	return out, nil
}

func (f userForm) get(c *app.Context, in userPath) (wire.User, error) {
	u, err := callerOf(c)
	if id := wire.SpellUserID(in.ID); err == nil && id != u.id {
		if err = authorize(c, mayManage); err == nil {
			u, err = userOf(c.Tx(), id)
		}
	}
	if err != nil {
		return wire.User{}, err
	}
	key := c.Request.Header.Get(wire.KeyHeader)
	if len(u.Roles) == 0 || hasEnded(c.Tx(), u.id, key) {
		return wire.User{}, synod.Errorf(404, synod.CodeResourceNotFound, "%s is no user of this ledger.", u.id)
	}
	known := validityOf(c, u.id).key
	if known != "" {
		c.SetHeader(wire.KeyHeader, known)
	}
	return f.show(u), nil
}

type userChange struct {
	userPath
	statedDates
	Role  string   `json:"assignedRole,omitempty"`
	Roles []string `json:"assignedRoles,omitempty"`
}

func (f userForm) set(c *app.Context, in userChange) (out wire.User, err error) {
	if in.Role != "" {
		in.Roles = append(in.Roles, in.Role)
	}
	if len(in.Roles) == 0 || len(in.Roles) > userRolesMax {
		return out, synod.Errorf(400, synod.CodeInvalidInput,
			"The body has %d roles in assignedRole or assignedRoles. Name 1 to %d, or delete the user.", len(in.Roles), userRolesMax)
	}
	var names []string
	for _, name := range in.Roles {
		name, builtIn := wire.BuiltInRole(name)
		if !builtIn && !c.Tx().Has(roles.Name(), []byte(name)) {
			return out, synod.Errorf(400, synod.CodeInvalidInput, "There is no role %.80q. Use Reader, Contributor or Administrator, or create it first.", name)
		}
		names = union(names, name)
	}
	u, err := userOf(c.Tx(), wire.SpellUserID(in.ID))
	if err != nil {
		return out, err
	}
	full := false
	if c.WithoutConflicts(func() { full = len(u.Roles) == 0 && assigned.Len(c.Tx()) >= usersMax }); full {
		return out, synod.Errorf(400, wire.CodeCapacity, "The ledger has its maximum of %d users. Delete one first.", usersMax)
	}
	if !slices.Contains(names, wire.Administrator) {
		err = keepAdministrator(c, []string{u.id}, "")
	}
	if err != nil {
		return out, err
	}
	noteCaller(c)
	err = in.note(c, u.id)
	if err != nil {
		return out, err
	}
	return f.show(user{id: u.id, Roles: names}), assign(c.Tx(), u.id, names)
}

// deleteUser succeeds for an unknown user too, because SDKs repeat requests. It ends a key only on request,
// because Azure's clients renew a certificate by adding the new one and deleting the old one.
func deleteUser(c *app.Context, in userPath) (app.None, error) {
	u, err := userOf(c.Tx(), wire.SpellUserID(in.ID))
	if err != nil {
		return app.None{}, err
	}
	key, err := statedKey(c)
	switch {
	case err != nil:
		return app.None{}, err
	case key != "":
		return app.None{}, endKey(c, u, key)
	case len(u.Roles) == 0:
		return app.None{}, nil
	}
	err = keepAdministrator(c, []string{u.id}, "")
	if err != nil {
		return app.None{}, err
	}
	return app.None{}, assign(c.Tx(), u.id, nil)
}

// union appends a name that the list lacks.
func union(list []string, name string) []string {
	if slices.Contains(list, name) {
		return list
	}
	return append(list, name)
}

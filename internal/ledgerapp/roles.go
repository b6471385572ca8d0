package ledgerapp

import (
	"cmp"
	"slices"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/ledgerapp/wire"
)

const (
	rolesMax       = 1000
	roleActionsMax = 100
	// roleBytesMax limits all actions of a role. The list of roles has no pages, and has each action four times.
	roleBytesMax = 4 << 10
	// echoVersion is the first version in which a change of roles returns them, and a deletion 204.
	echoVersion = "2026-02-23"
)

// roles has the actions of each custom role.
var roles = app.MapOf[string, []string]("public:confidentialledger.roles")

// role has both spellings of its fields: that of Azure's specification, and that of its guides.
type role struct {
	Name         string   `json:"roleName,omitempty"`
	Actions      []string `json:"roleActions,omitzero"`
	GuideName    string   `json:"role_name,omitempty"`
	GuideActions []string `json:"role_actions,omitzero"`
}

// roleList has two names too: the specification says role, and SDKs read roles.
type roleList struct {
	Role  []role `json:"role,omitzero"`
	Roles []role `json:"roles,omitzero"`
}

func noRole(name string) error {
	return synod.Errorf(404, synod.CodeResourceNotFound, "There is no custom role %.80q. The case of its name matters.", name)
}

func checkCustom(name string) error {
	if _, builtIn := wire.BuiltInRole(name); builtIn {
		return synod.Errorf(400, synod.CodeInvalidInput, "The role %s is built in, and cannot change. Use another name.", name)
	}
	return wire.CheckName("roleName", name, nameMax)
}

type roleName struct {
	versioned
	Name string `query:"roleName,optional"`
}

func getRoles(c *app.Context, in roleName) (roleList, error) {
	found := []role{}
	add := func(name string, actions []string) bool {
		found = append(found, role{name, actions, name, actions})
		return true
	}
	var err error
	switch name, builtIn := wire.BuiltInRole(in.Name); {
	case name == "":
		err = roles.ForEach(c.Tx(), add)
	case builtIn:
		add(name, actionsOf(rightsOfRole[name]))
	default:
		if err = roles.Range(c.Tx(), name, name+separator, add); err == nil && len(found) == 0 {
			err = noRole(name)
		}
	}
	return roleList{found, found}, err
}

func actionsOf(r rights) (actions []string) {
	for action, right := range rightsOfAction {
		if r&right != 0 {
			actions = append(actions, action)
		}
	}
	slices.Sort(actions)
	return actions
}

type roleChange struct {
	versioned
	Roles []role `json:"roles"`
}

func setRoles(c *app.Context, in roleChange) (out roleList, err error) {
	if len(in.Roles) == 0 || len(in.Roles) > rolesMax {
		return out, synod.Errorf(400, synod.CodeInvalidInput, "The body has %d roles. Name 1 to %d.", len(in.Roles), rolesMax)
	}
	for _, r := range in.Roles {
		stored, err := setRole(c, cmp.Or(r.Name, r.GuideName), append(r.Actions, r.GuideActions...))
		if err != nil {
			return out, err
		}
		if in.Version >= echoVersion {
			out.Roles = append(out.Roles, stored)
		}
	}
	if roles.Len(c.Tx()) > rolesMax {
		return out, synod.Errorf(400, wire.CodeCapacity, "The ledger would have more than %d custom roles. Delete one first.", rolesMax)
	}
	return out, nil
}

func setRole(c *app.Context, name string, actions []string) (r role, err error) {
	r = role{Name: name, Actions: []string{}}
	if err := checkCustom(name); err != nil {
		return r, err
	}
	if c.Request.Method == "PATCH" {
		var ok bool
		if r.Actions, ok, err = roles.Get(c.Tx(), name); !ok {
			return r, cmp.Or(err, noRole(name))
		}
	}
	for _, action := range actions {
		if err := wire.CheckName("action", action, nameMax); err != nil {
			return r, err
		}
		if r.Actions = union(r.Actions, action); len(r.Actions) > roleActionsMax {
			return r, synod.Errorf(400, wire.CodeCapacity, "The role %s would have more than %d actions. Split it.", name, roleActionsMax)
		}
	}
	if size := len(strings.Join(r.Actions, "")); size > roleBytesMax {
		return r, synod.Errorf(400, wire.CodeCapacity, "The actions of the role %s would have %d bytes; the maximum is %d. Split it.", name, size, roleBytesMax)
	}
	slices.Sort(r.Actions)
	return r, roles.Put(c.Tx(), name, r.Actions)
}

// deleteRole also takes the role from its users, who would otherwise get a later role of that name.
func deleteRole(c *app.Context, in roleName) (none app.None, err error) {
	if err := checkCustom(in.Name); err != nil {
		return none, err
	}
	var holders []user
	err = eachUser(c.Tx(), func(u user) bool {
		if slices.Contains(u.Roles, in.Name) {
			holders = append(holders, u)
		}
		return true
	})
	for _, u := range holders {
		keepGivenAt(c.Tx(), u.id)
		err = cmp.Or(err, assign(c.Tx(), u.id, slices.DeleteFunc(slices.Clone(u.Roles), func(name string) bool { return name == in.Name })))
	}
	if in.Version < echoVersion {
		c.Status(200)
	}
	return none, cmp.Or(err, roles.Delete(c.Tx(), in.Name))
}

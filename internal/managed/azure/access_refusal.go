package azure

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/managed/model"
)

// A refusal has two readers. Its message is for the caller, often a new employee, and says in words what to ask
// for. Its one detail is for the owner who is asked, and has the identifiers. Neither names an owner, because
// everybody with an account at the issuer gets this far.

// roleWords says what each role is for.
var roleWords = map[string]string{
	"reader":   "see networks",
	"member":   "send what members sign",
	"operator": "create and operate networks",
	"owner":    "delete networks and give roles",
}

// refusal returns nil if the roles have a right at a scope.
func refusal(p Principal, roles []model.RoleAssignment, right model.Right, action, scope string) error {
	if model.Holds(roles, right, scope) {
		return nil
	}
	need := rolesWith(right)
	role := need[0]
	if slices.Contains(need, p.needs) { // somebody who asked for less would be refused again at the next step
		role = p.needs
	}
	where := " " + scopeWords(scope)
	if right == model.Anywhere {
		where = ""
	}
	has := "You have no role yet."
	if len(roles) > 0 {
		has = "Your roles do not allow this."
	}
	ask := fmt.Sprintf("Ask an owner of this managed service to give %s the role %s%s, which lets you %s.",
		p.spoken(), role, where, roleWords[role])
	// An issuer has chosen the name, and the owner copies this command into a shell.
	remedy := fmt.Sprintf("An owner can assign it in the portal, under People and access, or with: synod server roles add %s %s --scope %s",
		hint.Quote(p.nameToGive()), role, scope)
	target := p.nameToGive()
	if t := p.token; t != nil {
		ask = fmt.Sprintf("This needs the role %s%s. The token is limited to %s %s, and to the roles that its owner has now.",
			role, where, t.Role, scopeWords(t.Scope))
		remedy = "A token cannot be given a role."
		target = ""
	}
	e := errorf(http.StatusForbidden, CodeAuthorizationFailed, "", "You are signed in by %s. %s %s", p.Via, has, ask)
	e.Details = []Error{*errorf(http.StatusForbidden, CodeAuthorizationFailed, target,
		"The caller %s has %s. The action %s on %s needs the role %s there or above. %s",
		p.Name, listRoles(roles), action, scope, strings.Join(need, " or "), remedy)}
	return e
}

// nameToGive returns the name under which an owner gives the principal a role. That is the e-mail address if
// there is one, because an issuer's subject is usually a UUID.
func (p Principal) nameToGive() string {
	i := slices.IndexFunc(p.Others, func(name string) bool { return strings.HasPrefix(name, "email:") })
	if i < 0 {
		return p.Name
	}
	return p.Others[i]
}

// spoken returns the principal's name for a sentence, or "you" if it has none that a person could pass on by word.
func (p Principal) spoken() string {
	switch kind, name, _ := strings.Cut(p.nameToGive(), ":"); kind {
	case "email":
		return name
	case "cert":
		return "the client certificate " + name
	}
	return "you"
}

// scopeWords names a scope without the ID of its subscription.
func scopeWords(scope string) string {
	const network, group, subscription = 8, 4, 2 // positions in a resource ID
	switch parts := strings.Split(scope, "/"); {
	case len(parts) > network:
		return "on the network " + parts[network]
	case len(parts) > group:
		return "on the resource group " + parts[group]
	case len(parts) > subscription:
		return "on the whole subscription"
	}
	return "on everything"
}

func listRoles(roles []model.RoleAssignment) string {
	if len(roles) == 0 {
		return "no role anywhere"
	}
	var list []string
	for _, r := range roles[:min(len(roles), 10)] {
		list = append(list, r.Role+" on "+r.Scope)
	}
	return "only " + strings.Join(list, ", ")
}

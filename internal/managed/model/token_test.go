package model

import "testing"

// TestTokenHasOnlyRightsOfBothOwnerAndRole: for all roles and kinds of scopes, a token has a right
// exactly if both its owner and its own role have it.
func TestTokenHasOnlyRightsOfBothOwnerAndRole(t *testing.T) {
	const networks = "/subscriptions/a/resourceGroups/g/providers/" + NetworkType
	scopes := []string{"/", "/subscriptions/a", "/subscriptions/ab", "/subscriptions/A/resourcegroups/G", networks + "/bank", networks + "/bank2"}
	var all []RoleAssignment
	for role := range Roles {
		for _, scope := range scopes {
			all = append(all, RoleAssignment{Role: role, Scope: scope})
		}
	}
	for i, owner := range all {
		for k, token := range all {
			left := AccessToken{Role: token.Role, Scope: token.Scope}.Limit(all[i : i+1])
			for _, right := range Roles["owner"] {
				for _, at := range scopes {
					if got := Holds(left, right, at); got != (Holds(all[i:i+1], right, at) && Holds(all[k:k+1], right, at)) {
						t.Fatalf("owner %v, token %v: %s on %s is %v", owner, token, right, at, got)
					}
				}
			}
		}
	}
}

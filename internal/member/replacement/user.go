package replacement

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"synod/internal/base/printable"
	"synod/internal/store/tables"
)

// AsUser is what a replacement does for the member's key as a user.
type AsUser struct {
	Takes   string   // the ID of the user that the new key becomes, or ""
	Data    any      // of that user
	Removes []string // IDs of users, with Takes
	Roles   []string // that the new key gets in a ledger
}

// readUser takes the actions that follow the two for the member. It reports false for any that concern other keys than
// the two, as far as the actions themselves show that.
func (r *Replacement) readUser(actions []tables.ProposedAction) bool {
	for _, a := range actions {
		args, _ := decoded(a.Args).(map[string]any)
		id, _ := args["user_id"].(string)
		names := strings.Join(slices.Sorted(maps.Keys(args)), " ")
		fingerprint := strings.ToLower(strings.ReplaceAll(id, ":", ""))
		roles, isList := args["roles"].([]any)
		setsRoles := a.Name == "set_ledger_user" && names == "roles user_id" && isList
		setsUser := a.Name == "set_user" && (names == "cert replaces" || names == "cert replaces user_data")
		switch {
		case setsUser && r.User.Takes == "" && r.New.isCertificate(args["cert"]):
			r.User.Takes, _ = args["replaces"].(string)
			r.User.Data = args["user_data"]
			if r.User.Takes == "" {
				return false
			}
		case a.Name == "remove_user" && names == "user_id":
			r.User.Removes = append(r.User.Removes, id)
		case setsRoles && fingerprint == string(r.New.ID()):
			for _, role := range roles {
				r.User.Roles = append(r.User.Roles, fmt.Sprint(role))
			}
		case setsRoles && fingerprint == string(r.Old) && len(roles) == 0:
		default:
			return false
		}
	}
	return true
}

func (k Keys) isCertificate(value any) bool {
	text, _ := value.(string)
	other := Keys{Certificate: text}
	return other.arePlain() && other.ID() == k.ID()
}

// lines returns what a voter reads of it.
func (u AsUser) lines() string {
	var out strings.Builder
	if u.Takes != "" {
		fmt.Fprintf(&out, "as a user   the new key takes the place of %.12s\n", printable.OneLine(u.Takes))
	}
	for _, id := range u.Removes {
		if id != u.Takes {
			fmt.Fprintf(&out, "removes     user %.12s\n", printable.OneLine(id))
		}
	}
	if len(u.Roles) > 0 {
		fmt.Fprintf(&out, "ledger      the new key gets the roles %s\n", printable.OneLine(strings.Join(u.Roles, ", ")))
	}
	return out.String()
}

package removal

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/base/words"
)

// String says that the removal is undone.
func (r Removal) String() string {
	if r.Who != "" {
		return "You have seen the removal of " + r.Who + ", which is back"
	}
	return strings.TrimSpace(fmt.Sprintf("A recovery has undone %s %.100s", kinds[r.Action.Name].what, subjectOf(r.Action).key))
}

// Command returns the arguments of synod that propose the removal again, and vote for it.
func (r Removal) Command() string {
	id := hint.Quote(subjectOf(r.Action).key)
	switch {
	case r.Action.Name == removeMember:
		return "member remove " + id
	case r.Action.Name == removeUser:
		return "user remove " + id
	}
	command := "proposal create --action " + r.Action.Name
	for _, name := range slices.Sorted(maps.Keys(r.Action.Args)) {
		value, isText := r.Action.Args[name].(string)
		if !isText || json.Valid([]byte(value)) || strings.HasPrefix(value, "@") { // --arg would read JSON, or a file
			value = string(encoded(r.Action.Args[name]))
		}
		command += " --arg " + hint.Quote(name+"="+value)
	}
	return command + " --vote"
}

// InsteadOfSigning is for a list of undone removals. If one is a member's, it returns what to say instead of any advice
// to sign the present members, because that signature would make trust files count the key again. Otherwise it returns "".
func (l List) InsteadOfSigning() string {
	for _, r := range l {
		if r.Member() != "" {
			return fmt.Sprintf("the removed or replaced key of member %s is back. Sign no list of members until it is gone again, or you have lifted its removal: see synod status", words.ShortID(r.Member()))
		}
	}
	return ""
}

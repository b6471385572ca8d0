package replacement

import (
	"fmt"
	"strings"

	"synod/internal/store/tables"
)

// CheckCodes returns the lines that a voter reads for each set_member of a proposal, or "" if it has none.
// show turns the digits of a code into the form that the voter reads.
func CheckCodes(body []byte, show func(digits string) string) string {
	actions, _ := tables.ProposedActions(body) // an unreadable proposal has none
	var out strings.Builder
	for _, action := range actions {
		if action.Name != "set_member" {
			continue
		}
		args, _ := decoded(action.Args).(map[string]any)
		cert, _ := args["cert"].(string)
		key, isText := args["encryption_pub_key"].(string)
		keys := Keys{Certificate: cert, EncryptionKey: key}
		if !keys.arePlain() || (!isText && args["encryption_pub_key"] != nil) {
			out.WriteString("check code  none: the keys are damaged or have other text beside them\n")
			continue
		}
		fmt.Fprintf(&out, "check code  %s, of member %.12s", show(keys.CheckCode()), string(keys.ID()))
		if key == "" {
			out.WriteString(" without an encryption key (synod member check-code --no-share)")
		}
		out.WriteString("\n")
	}
	if out.Len() == 0 {
		return ""
	}
	return out.String() + "Compare the check code with that member over another channel, such as the phone.\n"
}

package managedcmd

import "github.com/spf13/cobra"

// commandRoles has the commands that may read before they change something. If the server refuses that read,
// it cannot know by itself that the role reader would not help.
var commandRoles = map[string]string{
	"network create":   "operator",
	"network up":       "operator",
	"network recover":  "operator",
	"nodes replace":    "operator",
	"backup restore":   "operator",
	"backup test":      "operator",
	"backup verify":    "operator",
	"backup fetch":     "member",
	"backup delete":    "owner",
	"operation cancel": "operator",
}

// roleFor returns the role that a command needs, or "" if its first refusal names that role anyway.
func roleFor(c *cobra.Command) string {
	if c == nil || !c.HasParent() {
		return ""
	}
	inPlace := c.Flags().Lookup("in-place")
	if inPlace != nil && inPlace.Value.String() == "true" { // it deletes the present network
		return "owner"
	}
	return commandRoles[c.Parent().Name()+" "+c.Name()]
}

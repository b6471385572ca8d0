//go:build linux && !nonodes

package managedcmd

import "testing"

func TestRefusalNamesTheRoleThatTheCommandNeeds(t *testing.T) {
	t.Chdir(t.TempDir())
	c := newCompany(t)
	c.issuer.locked(func() { c.issuer.claims = map[string]any{"groups": []string{"sales"}} })
	bob := c.employee(t)
	bob.succeeds("login", "signed in")
	for line, role := range map[string]string{
		"network list":                           "reader",
		"network show x":                         "reader",
		"network create x --after-reboot people": "operator",
		"network up xyz":                         "operator",
		"network update x --node-count 3":        "operator",
		"network recover x --yes":                "operator",
		"network nodes replace x abcd":           "operator",
		"network invite x carol":                 "member",
		"network delete x --yes":                 "owner",
		"backup create x":                        "operator",
		"backup schedule x --keep 1":             "operator",
		"backup test x latest":                   "operator",
		"backup verify x latest":                 "operator",
		"backup fetch x latest files":            "member",
		"backup restore x latest":                "operator",
		"backup restore x latest --in-place":     "owner",
		"backup delete x latest --yes":           "owner",
		"operation cancel 0f96":                  "operator",
		"upgrade start x 1.0.0":                  "operator",
	} {
		t.Run(line, func(t *testing.T) {
			own := *bob
			own.t = t
			own.fails(line, "the role "+role)
		})
	}
}

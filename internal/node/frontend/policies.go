package frontend

import (
	"fmt"
	"strings"

	"synod/app"
)

// CheckPolicies refuses an application in which a forgotten argument would open an endpoint to everybody. a may be nil.
func CheckPolicies(a *app.App) error {
	if a == nil {
		return nil
	}
	var open []string
	for _, e := range a.Endpoints() {
		if len(e.Policies) == 0 {
			open = append(open, e.Method+" "+e.Path)
		}
	}
	if len(open) > 0 {
		return fmt.Errorf("these endpoints have no authentication policy: %s. Pass one, such as app.UserCert, or app.NoAuth if everybody may call", strings.Join(open, ", "))
	}
	return nil
}

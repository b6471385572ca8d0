package command

import (
	"github.com/spf13/cobra"

	"synod/internal/crypto/identity"
)

// ServiceCurveHelp is the help of --curve in commands that found a service.
const ServiceCurveHelp = "curve of the keys of the service and its nodes: secp256r1 (default), or secp384r1, which signs more slowly"

// ParseCurve reads the value of --curve.
func ParseCurve(cmd *cobra.Command, name string) (identity.Curve, error) {
	curve, err := identity.ParseCurve(name)
	if err != nil {
		return "", Usagef(cmd, "--curve %q: %v", name, err)
	}
	return curve, nil
}

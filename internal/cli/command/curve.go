package command

import (
	"github.com/spf13/cobra"

	"synod/internal/crypto/identity"
)

// ServiceCurveHelp is the help of --curve in commands that found a service.
const ServiceCurveHelp = "curve of the keys of the service and its nodes: secp384r1 (default), or secp256r1, which signs faster but has 128 instead of 192 bits of security"

// ParseCurve reads the value of --curve. The names are those of CCF's keygenerator.sh.
func ParseCurve(cmd *cobra.Command, name string) (identity.Curve, error) {
	switch name {
	case "secp384r1":
		return identity.Secp384r1, nil
	case "secp256r1":
		return identity.Secp256r1, nil
	}
	return "", Usagef(cmd, "--curve %q: want secp384r1 or secp256r1", name)
}

package command

import (
	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
)

// Anybody can write files, or run a node, that agree with their own signatures. Scripts read only the exit code, so
// a verifier without a trusted key must not succeed, unless its caller has asked for so little.

const consistencyFlag = "consistency-only"

// AddConsistencyOnly adds the flag with which a verifier works without anything to trust.
func AddConsistencyOnly(c *cobra.Command) {
	c.Flags().Bool(consistencyFlag, false, "if nothing trusted is given, check only consistency, which anybody can forge")
}

// WantsConsistencyOnly reports whether the command has that flag, and the user has passed it.
func WantsConsistencyOnly(c *cobra.Command) bool {
	f := c.Flags().Lookup(consistencyFlag)
	return f != nil && f.Value.String() == "true"
}

// RefuseKeyless is for a verifier that has found no trusted key. It returns nil if the user wants to go on without one.
func RefuseKeyless(c *cobra.Command) error {
	if WantsConsistencyOnly(c) {
		return nil
	}
	return hint.Add(client.ErrNoServiceCertificate,
		"pass the service's certificate with --service-cert or SYNOD_SERVICE_CERT, or a trust file with --policy or SYNOD_POLICY. "+
			"To check only consistency, which anybody can forge, pass --"+consistencyFlag)
}

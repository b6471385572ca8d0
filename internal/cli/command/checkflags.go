package command

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// checkFlags say what to trust or what to expect, in whichever command they appear.
var checkFlags = []string{
	"anchor", "ballot", "check-release", "context", "fingerprint", "host-data", "ledger-policy", "measurement", "next-identity",
	"nonce", "policy", "previous-identity", "service-cert", "state-digest", "successions",
}

// commandCheckFlags do so in one command only, because their names mean something else in others.
var commandCheckFlags = map[string][]string{
	"synod app rollback":    {"to"},
	"synod attest policy":   {"app"},
	"synod entry append":    {"receipt"},
	"synod entry find":      {"salt"},
	"synod entry get":       {"receipt"},
	"synod entry notarize":  {"receipt", "receipt-dir", "salt"},
	"synod image measure":   {"launch"},
	"synod member activate": {"charter", "encryption-key"},
	"synod network join":    {"charter", "encryption-key"},
	"synod selftest":        {"image", "launch"},
	"synod trust sign":      {"members"},
	"synod version":         {"key", "signature", "sums"},
}

// neutralFlags are the flags of a verifying command that have no effect on what it checks. All its
// other flags count as checks, so that a new one is guarded without a change here.
var neutralFlags = []string{
	"as", "data", "out", "record", "resource-group", "server", "server-ca", "subscription", "target", "token-file", "url",
}

// GuardChecks makes a command, and all below it, refuse values that would switch a check off.
//
// Commands take an empty value for "not given", and the parser keeps only the last of two values. So
// with --claim "$UNSET", or with two --contains, a command would say "verified" without a check that
// its user has asked for. Both are usage errors.
func GuardChecks(c *cobra.Command) {
	// A command that connects in order to act needs a certificate in any case, and scripts override a wrapper's one.
	acts := !verifies(c) && c.Flags().Lookup("allow-expired") != nil
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if namesCheck(c, f) {
			f.Value = &checkValue{Value: f.Value, lastWins: acts && f.Name == "service-cert"}
		}
	})
	for _, child := range c.Commands() {
		GuardChecks(child)
	}
}

func verifies(c *cobra.Command) bool {
	return strings.HasPrefix(c.Name(), "verify") || c.Name() == "audit"
}

func namesCheck(c *cobra.Command, f *pflag.Flag) bool {
	if kind := f.Value.Type(); kind != "string" && kind != "bool" {
		return false // lists keep all their values, and other types refuse an empty one
	}
	if verifies(c) {
		return !slices.Contains(neutralFlags, f.Name)
	}
	if f.Name == "state" && strings.HasPrefix(c.CommandPath(), "synod entry ") {
		return true // the default file may know nothing of the history that the named one has
	}
	return slices.Contains(checkFlags, f.Name) || slices.Contains(commandCheckFlags[c.CommandPath()], f.Name)
}

// checkValue is the value of a flag that names a check.
type checkValue struct {
	pflag.Value
	lastWins bool
	given    bool
}

// Set implements pflag.Value.
func (v *checkValue) Set(text string) error {
	if text == "" {
		return errors.New("the value is empty: if you passed a shell variable, check that it is set")
	}
	earlier := v.String()
	if err := v.Value.Set(text); err != nil {
		return err
	}
	if v.given && !v.lastWins && v.String() != earlier {
		return fmt.Errorf("it was already given as %q, and only one value can be checked: pass it once", earlier)
	}
	v.given = true
	return nil
}

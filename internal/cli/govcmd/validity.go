package govcmd

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/expiry"
	"synod/internal/store/keyfile"
)

// validity is the value of --valid-for: a duration, or a number of days.
type validity time.Duration

func addValidFor(c *cobra.Command) *validity {
	life := validity(keyfile.Life)
	c.Flags().Var(&life, "valid-for", "validity of the certificate, such as 730d or 12h")
	return &life
}

// Type implements pflag.Value.
func (*validity) Type() string { return "duration" }

// String implements pflag.Value.
func (v *validity) String() string {
	life := time.Duration(*v)
	if life%expiry.Day == 0 {
		return fmt.Sprintf("%dd", life/expiry.Day)
	}
	return life.String()
}

// Set implements pflag.Value.
func (v *validity) Set(text string) error {
	life, err := time.ParseDuration(text)
	number, inDays := strings.CutSuffix(text, "d")
	if inDays {
		var days int64
		days, err = strconv.ParseInt(number, 10, 17) // more would overflow a duration
		life = time.Duration(days) * expiry.Day
	}
	if err != nil || life < time.Second {
		return errors.New("want a time from 1s to 65535d")
	}
	*v = validity(life)
	return nil
}

package propose

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"slices"

	"synod/client"
	"synod/internal/base/printable"
	"synod/internal/cli/command"
	"synod/internal/consortium/tally"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/member/replacement"
	"synod/internal/store/userkeys"
)

// ShowCheckCodes prints what voters compare before they add a member or replace its key. For other proposals it prints nothing.
func ShowCheckCodes(ctx context.Context, env *command.Env, w io.Writer, read tally.Reader, body []byte) {
	if replacement.Claimed(body) == nil {
		_, _ = io.WriteString(w, replacement.CheckCodes(body, env.CheckCode))
		return
	}
	service, err := replacement.Read(ctx, read)
	r := service.Recognise(body)
	switch {
	case err != nil:
		_, _ = fmt.Fprintf(w, "warning: cannot tell whether this proposal only replaces a key: %s\n", err)
	case r == nil:
		_, _ = fmt.Fprintln(w, "warning: this is no plain replacement of a present member's keys: compare its name, data, keys and recovery role with synod member show")
	default:
		_, _ = io.WriteString(w, r.Comparison(env.CheckCode))
		warnOfOtherUsers(ctx, w, read, service, r)
	}
}

// warnOfOtherUsers tells voters if a replacement touches a user or an ID that does not have the old key, or changes a user's data.
func warnOfOtherUsers(ctx context.Context, w io.Writer, read tally.Reader, service replacement.Service, r *replacement.Replacement) {
	old, isMember := service.Member(r.Old)
	if !isMember || (r.User.Takes == "" && len(r.User.Removes) == 0) {
		return
	}
	users, err := govwire.ReadUsers(ctx, read)
	if err != nil {
		_, _ = fmt.Fprintf(w, "warning: cannot tell whether these users have the old key: %s\n", err)
		return
	}
	isKnown := r.User.Takes == ""
	for _, user := range users {
		row := []byte(user.Certificate)
		isNamed := func(name string) bool { return name == user.ID || userkeys.Admits(row, name) }
		isKnown = isKnown || isNamed(r.User.Takes)
		var stored struct {
			Data any `json:"user_data"`
		}
		_ = json.Unmarshal(user.Data, &stored) // without a row, there is no data
		switch {
		case !slices.ContainsFunc(r.User.Removes, isNamed):
		case !identity.SameKey(user.Certificate, old.Certificate):
			_, _ = fmt.Fprintf(w, "warning: user %.12s does not have the old key, and this proposal takes its access away\n", printable.OneLine(user.ID))
		case isNamed(r.User.Takes) && !reflect.DeepEqual(stored.Data, r.User.Data):
			_, _ = fmt.Fprintf(w, "warning: this proposal also changes the data of user %.12s\n", printable.OneLine(user.ID))
		}
	}
	if !isKnown {
		_, _ = fmt.Fprintf(w, "warning: %.12s is no user now, and the new key would get all that an application has stored for that ID\n", printable.OneLine(r.User.Takes))
	}
}

// ShowServiceCode prints the start of the trusted service's fingerprint, if a proposal sets a member. The portal shows it to
// that member below the check code, so that the same call shows whether both have the same service.
func ShowServiceCode(env *command.Env, cl *client.Client, body []byte) {
	const digits, groupSize = 24, 4 // as in portal/src/trust/check_code.tsx
	key, err := client.ServiceIDOf(cl.ServiceCertificate())
	if err != nil || replacement.CheckCodes(body, env.CheckCode) == "" {
		return
	}
	groups := slices.Collect(slices.Chunk([]byte(key[:digits]), groupSize))
	code := string(bytes.Join(groups, []byte(" ")))
	fmt.Fprintf(env.Stderr, "service     %s, the second line of a check code in the portal\n", env.CheckCode(code))
}

package propose

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"slices"

	"synod/client"
	"synod/internal/base/printable"
	"synod/internal/cli/command"
	"synod/internal/consortium/tally"
	"synod/internal/govwire"
	"synod/internal/member/replacement"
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
		warnOfUser(ctx, w, read, r)
	}
}

// warnOfUser tells voters if the old certificate is also a user's, which only a second proposal ends.
func warnOfUser(ctx context.Context, w io.Writer, read tally.Reader, r *replacement.Replacement) {
	var user json.RawMessage
	err := read(ctx, govwire.ResourceUsers+"/"+url.PathEscape(string(r.Old)), &user)
	if err == nil {
		_, _ = fmt.Fprintf(w, "warning: the old key is also a user, until a second proposal ends that. If synod member replace makes none, run: synod user remove %s\n", printable.OneLine(string(r.Old)))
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

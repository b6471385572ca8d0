package gov

import (
	"encoding/json"
	"errors"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/base/textfile"
)

var errMarked = errors.New("the text begins with a byte-order mark, or is UTF-16: sign it as UTF-8 without a mark")

// checkText refuses a signed text unless it is JSON in UTF-8, without a key twice. Members'
// tools may accept other texts. But a signed text is stored unchanged, and everybody who reads
// it later, beginning with the constitution, must see the same content. Ledgers of CCF and of
// earlier releases can have such texts; a replay of such a ledger accepts them.
func (g *gov) checkText(c *app.Context, code, prefix string) error {
	if g.auditing() {
		return nil
	}
	signed := c.Caller.COSE.Content
	text, err := textfile.Decode(signed)
	if err == nil && len(text) != len(signed) {
		err = errMarked
	}
	if err == nil {
		err = textfile.Unmarshal(text, new(json.RawMessage))
	}
	if err != nil {
		return synod.Errorf(400, code, "%s is not JSON: %s", prefix, err)
	}
	// One reader would show the first value, and the constitution would run the last.
	if err := textfile.Unique(text); err != nil {
		return synod.Errorf(400, code, "%s is ambiguous: %.500s", prefix, err)
	}
	return nil
}

// refuseText returns the response to a proposal that checkText has refused. CCF's sample
// constitution throws a SyntaxError for such a text, and CCF's suites expect the 500 that
// follows. So that response stays, with the reason added. Synod's constitutions do not throw.
func (g *gov) refuseText(c *app.Context, constitution script, reason error) error {
	thrown, ok := errors.AsType[*synod.Error](g.validate(c, constitution, string(c.Caller.COSE.Content)))
	if ok && strings.HasPrefix(thrown.Message, "Failed to execute validation: SyntaxError:") {
		return internal("%s (%s)", strings.TrimSpace(thrown.Message), reason)
	}
	return reason
}

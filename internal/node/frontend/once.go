package frontend

import (
	"strings"

	"synod/app"
)

// onceMark begins the x-synod-wait of a write that a follower of 0.6.0 forwards, if its client will repeat it.
const onceMark = "synod-once:"

// unmarkOnce gives a forwarded request the header that its client has sent.
func unmarkOnce(req *app.Request) {
	switch value, marked := strings.CutPrefix(req.Header.Get(waitHeader), onceMark); {
	case marked && value == "":
		req.Header.Delete(waitHeader)
	case marked:
		req.Header.Set(waitHeader, value)
	}
}

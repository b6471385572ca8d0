package auth

import (
	"strings"

	"synod/app"
)

// FromOtherSite reports whether a browser sends a changing request for a page of another
// site, without asking the application first. The browser then presents its user's
// certificate, although the user does not know about the request.
//
// A page may send some content types without asking (the Fetch standard, "CORS-safelisted
// request-header"). For other content types, and for methods other than POST, the browser
// first asks the application with OPTIONS. An application that responds to this request makes
// its own decision.
func FromOtherSite(r *app.Request) bool {
	if r.Method != "POST" {
		return false
	}
	switch r.Header.Get("sec-fetch-site") {
	case "cross-site", "same-site": // same-site: another port of the host, such as another service's
	case "": // older browsers send only the origin, and most other clients send neither
		origin := r.Header.Get("origin")
		if _, host, _ := strings.Cut(origin, "://"); origin == "" || strings.EqualFold(host, r.Header.Get("host")) {
			return false
		}
	default: // our own page, or an address that the user typed
		return false
	}
	kind, _, _ := strings.Cut(r.Header.Get("content-type"), ";")
	switch strings.ToLower(strings.TrimSpace(kind)) {
	case "", "text/plain", "application/x-www-form-urlencoded", "multipart/form-data":
		return true
	default:
		return false
	}
}

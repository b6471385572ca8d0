package azure

import (
	"net/http"
	"net/url"
	"strings"
)

// FromOtherSite reports whether a browser sent a request for a page of another origin. The browser
// adds its client certificate or cookie to such a request, without the knowledge of its user.
//
// Browsers name the origin in Sec-Fetch-Site. Older ones use Origin, but not for all reads. A
// client that sends neither header does not count as a browser.
func FromOtherSite(r *http.Request) bool {
	switch r.Header.Get("Sec-Fetch-Site") {
	case "same-origin", "none": // none: the user typed the address
		return false
	case "":
		return r.Header.Get("Origin") != "" && !fromOwnOrigin(r)
	default: // also same-site: another port of this machine may belong to another process
		return true
	}
}

func fromOwnOrigin(r *http.Request) bool {
	origin, err := url.Parse(r.Header.Get("Origin"))
	return err == nil && origin.Host != "" && strings.EqualFold(origin.Host, r.Host)
}

// checkSite rejects a request that a page of another site may have sent with the user's client
// certificate. It also rejects host names that are not in the server's certificate: another site
// can make its own name point to this server, and its page then has the same origin.
func (a *Auth) checkSite(r *http.Request) error {
	browser := r.Header.Get("Sec-Fetch-Site") != "" || r.Header.Get("Origin") != ""
	switch {
	case FromOtherSite(r):
		return errorf(http.StatusForbidden, CodeOtherSite, "",
			"Request rejected: a page of another site sent it with your client certificate. Scripts in a browser must send a bearer token.")
	case browser && a.config.Serves != nil && !a.config.Serves((&url.URL{Host: r.Host}).Hostname()):
		return errorf(http.StatusForbidden, CodeOtherSite, "Host",
			"Request rejected: this server's certificate does not contain the name %.100q, so a page of another site may have sent the request. Use a name from the certificate, or add this one to hosts in the server's configuration.", r.Host)
	}
	return nil
}

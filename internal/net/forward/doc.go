// Package forward has what the proxies and other HTTP servers on a user's own machine share.
package forward

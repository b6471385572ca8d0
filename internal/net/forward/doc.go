// Package forward has what the reverse proxies on a user's own machine share.
package forward

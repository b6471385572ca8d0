// Package forward has what the proxies on a user's own machine share.
package forward

// Package localpage serves an application's web page from the user's own sources, and forwards
// the page's requests to the service. So the operator of a node cannot change the code that
// handles the user's key and data.
package localpage

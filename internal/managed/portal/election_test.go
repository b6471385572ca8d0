package portal_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
)

// TestReadAfterElection: the session that an election ends is the server's, so pages do not see its end.
func TestReadAfterElection(t *testing.T) {
	var asked atomic.Int32
	s := newService(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if asked.Add(1) <= 4 {
			w.WriteHeader(http.StatusInternalServerError)
			fmt.Fprint(w, `{"error":{"code":"SessionConsistencyLost","message":"Closing session."}}`)
		}
	})
	s.want(http.StatusOK, "GET", "/portal/v1/networks/net-1/node/any/gov/service/nodes", "", "Cookie", s.signIn())
}

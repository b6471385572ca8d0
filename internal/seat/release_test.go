package seat

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"synod/internal/base/oldest"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/node/nodewire"
	"synod/internal/trust/evidence"
)

// serveRelease starts a node of an open service, and returns its URL. The node must get no write.
func serveRelease(t *testing.T, l *fakeledger.Ledger, version string) string {
	open := openAs(t, l, l.ID.Cert)
	return serve(t, l.ID, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method != http.MethodGet:
			t.Errorf("got %s %s, want no write", r.Method, r.URL)
		case r.URL.Path == "/node/version":
			testkit.NoError(t, json.NewEncoder(w).Encode(nodewire.Version{CCFVersion: version}))
		default:
			open(w, r)
		}
	}).URL()
}

// A host that took such a service for lost would offer its ledger.
func TestAHostLeavesAServiceThatIsTooOldAlone(t *testing.T) {
	own := fakeledger.New()
	h := hostOf(t, own.ID)
	h.trust = &evidence.Policy{Consortium: own.Consortium()}
	h.state.Voted = true
	h.Peers = []string{serveRelease(t, own, "synod-0.5.0")}
	_, err := h.round(t.Context())
	if !errors.As(err, new(*oldest.Error)) || !strings.Contains(fmt.Sprint(err), oldest.Advice) {
		t.Errorf("got %v, want a refusal with advice", err)
	}
	files := testkit.Must(os.ReadDir(h.Dir))
	if h.node != nil || len(files) > 0 {
		t.Errorf("got the node %v and the files %v, want none", h.node, files)
	}
}

func TestOneNodeThatIsTooOldKeepsNoHostOut(t *testing.T) {
	own := fakeledger.New()
	h := hostOf(t, own.ID)
	h.trust = &evidence.Policy{Consortium: own.Consortium()}
	h.Peers = []string{serveRelease(t, own, "synod-0.5.0"), serveRelease(t, own, "synod-"+oldest.Release)}
	found := h.survey(t.Context())
	defer found.close()
	if found.serving == nil || found.serving.URL() != h.Peers[1] {
		t.Errorf("got %+v, want the second node (%v)", found.serving, found.failure)
	}
}

package portal_test

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"synod/internal/managed/model"
)

// Each signed message is in the audit log: who, where, what, with what result. What it
// says is not.
func TestSignedMessagesAreAudited(t *testing.T) {
	s := newService(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, ":withdraw") {
			panic(http.ErrAbortHandler) // no response comes
		}
		if strings.HasSuffix(r.URL.Path, ":submit") {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusBadRequest)
			_, _ = io.WriteString(w, `{"error":{"code":"ProposalNotOpen","message":"private words"}}`)
		}
	})
	cose := []string{"Cookie", s.signIn(), "Origin", s.url, "Content-Type", "application/cose"}
	const to = "/portal/v1/networks/net-1/node/"
	s.want(http.StatusOK, "POST", to+"primary/gov/members/proposals:create", "private words", cose...)
	s.want(http.StatusBadRequest, "POST", to+"primary/gov/members/proposals/ab/ballots/cd:submit", "private words", cose...)
	if text := s.want(http.StatusGatewayTimeout, "POST", to+"primary/gov/members/proposals/ab:withdraw", "private words", cose...); !strings.Contains(text, "may have processed the message") {
		t.Errorf("got %v, want %q in it", text, "may have processed the message")
	}
	s.want(http.StatusNotFound, "POST", to+"nobody/gov/recovery/members/ab:recover", "private words", cose...)
	s.want(http.StatusOK, "GET", to+"any/gov/service/info", "", cose...)
	entries, err := s.store.Audit(t.Context(), model.AuditFilter{})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, e := range entries {
		if e.Principal != "token" || e.RequestID == "" {
			t.Errorf("got %+v, want the principal token and a request ID", e)
		}
		got = append(got, strings.TrimPrefix(e.Action, "Microsoft.ConfidentialLedger/managedCCFs/govern/")+" "+e.Target[strings.LastIndex(e.Target, "/")+1:]+" "+e.Result)
	}
	want := []string{"recoveryShares/submit/action Net-1 404 NodeNotFound", "proposals/withdraw/action Net-1 504 NotAnswered", "ballots/submit/action Net-1 400 ProposalNotOpen", "proposals/create/action Net-1 200"}
	if !slices.Equal(got, want) {
		t.Errorf("the audit log has %q", got)
	}
	if _, err := s.store.CheckAudit(t.Context(), nil); err != nil {
		t.Error(err)
	}
}

package client

import (
	"io"
	"net/http"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/cose"
)

// TestProposeAmongFutureOnes: recent proposals with times to come keep no member from
// proposing. What is refused for another reason is not signed again.
func TestProposeAmongFutureOnes(t *testing.T) {
	_, signer := newMember(t)
	for name, tc := range map[string]struct {
		least string // that the service takes
		asked int
	}{
		"ahead of the clock":   {"9999999999", 2},
		"behind it":            {"0000000001", 1},
		"a response of others": {"yesterday", 1},
	} {
		t.Run(name, func(t *testing.T) {
			var created []uint64
			svc := newService(t)
			srv := svc.serve(func(w http.ResponseWriter, r *http.Request) {
				body, _ := io.ReadAll(r.Body)
				msg, err := cose.Parse(body)
				if err != nil {
					t.Error(err)
					return
				}
				h, err := msg.Gov()
				if err != nil {
					t.Error(err)
				}
				if created = append(created, h.CreatedAt); h.CreatedAt == 9999999999 {
					_, _ = io.WriteString(w, `{"proposalState":"Open"}`)
					return
				}
				refused := synod.Errorf(400, synod.CodeProposalCreatedTooLongAgo, "Proposal created too long ago, created_at must be greater than %s", tc.least)
				text, _ := refused.MarshalJSON()
				w.WriteHeader(400)
				_, _ = w.Write(text)
			})
			before := uint64(time.Now().Unix()) //nolint:gosec // a test's numbers are small
			_, err := NewMember(svc.dial(srv.URL), signer).Propose(t.Context(), []byte("{}"))
			if (err == nil) != (tc.asked == 2) || len(created) != tc.asked || created[0] < before {
				t.Errorf("%v, signed at %v", err, created)
			}
		})
	}
}

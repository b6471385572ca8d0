package portal_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"strings"
	"testing"

	"synod/internal/consortium/todo"
	"synod/internal/lab/testkit"
)

func TestTasksOmitTheOpeningOfAnOpenService(t *testing.T) {
	responses := map[string]string{
		"info":      `{"status":"Open"}`,
		"members":   `{"value":[{"memberId":"m","status":"Active"}]}`,
		"proposals": `{"value":[{"proposalId":"dead","proposalState":"Open"},{"proposalId":"live","proposalState":"Open"}]}`,
		"actions":   `{"actions":[{"name":"set_user"}]}`,
	}
	s := newService(t, func(w http.ResponseWriter, r *http.Request) {
		response, ok := responses[path.Base(r.URL.Path)]
		switch {
		case strings.HasSuffix(r.URL.Path, "dead/actions"):
			response = `{"actions":[{"name":"transition_service_to_open"}]}`
		case !ok:
			response = `{"proposalState":"Open"}`
		}
		fmt.Fprint(w, response)
	})
	var got struct {
		Tasks      []todo.Task
		Incomplete string
	}
	testkit.NoError(t, json.Unmarshal([]byte(s.want(http.StatusOK, "GET", "/portal/v1/networks/net-1/tasks", "", "Cookie", s.signIn())), &got))
	if len(got.Tasks) != 1 || got.Tasks[0].Proposal != "live" || !strings.Contains(got.Incomplete, "signatures") {
		t.Errorf("got %+v, want the vote on live, and that the signatures could not be read", got)
	}
}

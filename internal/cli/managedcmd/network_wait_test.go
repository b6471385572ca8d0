package managedcmd

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

func TestWaitNamesKeepers(t *testing.T) {
	for need, want := range map[string]string{model.WaitingForVotes: "waiting for keepers: votes are missing", model.WaitingForSuccessions: ""} {
		props := networkProperties{Waiting: &model.Waiting{For: need, Message: "votes are missing"}}
		got := props.waitLine()
		if got != want {
			t.Errorf("%s: got %q, want %q", need, got, want)
		}
	}
}

func TestWaitSaysWhyTheNetworkIsNotAvailable(t *testing.T) {
	for message, want := range map[string]string{"network address in use": "not available: network address in use", "": ""} {
		props := networkProperties{Conditions: []model.Condition{{Type: model.ConditionAvailable, Status: "False", Message: message}}}
		got := props.waitLine()
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestStepsAreToldInWordsAndClaimNoSuccess(t *testing.T) {
	ended := func(name string) armclient.Step {
		return armclient.Step{Name: name, Status: model.OperationSucceeded, Message: "done", EndedAt: time.Now()}
	}
	for want, steps := range map[string][]armclient.Step{
		"the keepers have not opened the service\nmembers vote\n": {ended("Wait: Keepers"), {Name: "WaitForMembers", Message: "members vote"}},
		"":                                 {ended("Wait: Keepers")},
		"warning: done\nstarting a node\n": {ended(model.StepHorizonBack), ended("StartNode (Join)")},
		"starting a node\nretiring node 2: it has ended\n": {ended("StartNode (Join)"), ended("OpenEndpoint"), {Name: "RetireNode 2", Message: "it has ended"}},
	} {
		var out strings.Builder
		see := stepPrinter(t.Context(), &command.Env{Stderr: &out})
		see(&armclient.Operation{Steps: steps})
		steps[len(steps)-1].EndedAt = time.Now()
		see(&armclient.Operation{Steps: steps})
		if out.String() != want {
			t.Errorf("got %q, want %q", out.String(), want)
		}
	}
}

func TestWaitSaysOnceThatTheNetworkIsMissing(t *testing.T) {
	for condition, want := range map[string]int{"--exists": 1, "--deleted": 0} {
		var responses atomic.Int32
		got := againstServer(t, "network wait bank --interval 0 "+condition, func(w http.ResponseWriter, _ *http.Request) {
			body := `{"name": "bank"}`
			number := responses.Add(1)
			if number <= 3 {
				w.WriteHeader(http.StatusNotFound)
				body = `{"error": {"code": "ResourceNotFound"}}`
			}
			_, _ = io.WriteString(w, body)
		})
		if strings.Count(got, "does not exist") != want {
			t.Errorf("%s: got %q, want %d lines about the missing network", condition, got, want)
		}
	}
}

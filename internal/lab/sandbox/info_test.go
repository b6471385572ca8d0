package sandbox

import (
	"strings"
	"testing"
)

func TestFirstCommandsLeaveOutJobs(t *testing.T) {
	got := new(Info).appCommands([]byte(`{"metadata": {"endpoints": {
		"/synod/jobs": {"get": {"openapi": {"x-synod-jobs": true}}}, "/tickets": {"get": {}}}}}`))
	if len(got) != 1 || !strings.Contains(got[0], "/app/tickets") {
		t.Errorf("got %q, want only the application's own endpoint", got)
	}
}

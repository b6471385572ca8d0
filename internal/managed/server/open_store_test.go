package server

import (
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
)

func TestCommandLeavesTheStoreOfARunningEarlierServer(t *testing.T) {
	dir, _ := releasedData(t, "0.4.0")
	earlier := &Server{Options: Options{Data: dir}}
	lock := testkit.Must(earlier.lock())
	_, err := OpenStore(t.Context(), dir)
	if err == nil || !strings.Contains(err.Error(), "a server of an earlier release runs") {
		t.Fatalf("got %v, want a refusal", err)
	}
	if !testkit.Must(model.IsEarlierStore(t.Context(), earlier.path("server.db"))) {
		t.Error("the tables were updated")
	}
	testkit.NoError(t, lock.Close())
	testkit.NoError(t, testkit.Must(OpenStore(t.Context(), dir)).Close())
}

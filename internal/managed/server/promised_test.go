package server

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
	"synod/internal/managed/decisions"
	"synod/internal/managed/history"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/managed/votes"
)

// releasedData copies the databases and the metrics of a release's data directory.
// It also returns when the release stopped.
func releasedData(t *testing.T, version string) (dir string, then time.Time) {
	t.Helper()
	release, dir := os.DirFS("../../../e2e/managed/testdata/release-"+version), t.TempDir()
	packed, err := fs.Glob(release, "data/metrics/*.gz")
	testkit.NoError(t, err)
	for _, name := range append(packed, "data/server.db", "data/server.db.key", "data/proposals.db") {
		text, err := fs.ReadFile(release, name)
		testkit.NoError(t, err)
		if slices.Contains(packed, name) {
			r, err := gzip.NewReader(bytes.NewReader(text))
			testkit.NoError(t, err)
			text, err = io.ReadAll(r)
			testkit.NoError(t, err)
		}
		testkit.NoError(t, os.WriteFile(filepath.Join(dir, strings.TrimSuffix(path.Base(name), ".gz")), text, 0o600))
	}
	text, err := fs.ReadFile(release, "time.txt")
	testkit.NoError(t, err)
	then, err = time.Parse(time.RFC3339, strings.TrimSpace(string(text)))
	testkit.NoError(t, err)
	return dir, then
}

// TestPromisedDataOfEachReleaseIsRead finds the metrics and proposals of a release's network. Each
// of these files would be replaced without an error if it could not be read.
func TestPromisedDataOfEachReleaseIsRead(t *testing.T) {
	promises.Stored(t)
	log := slog.New(slog.NewTextHandler(t.Output(), nil))
	for _, version := range promises.Since("0.2.0") {
		dir, then := releasedData(t, version)
		store, err := model.OpenStore(t.Context(), filepath.Join(dir, "server.db"), func() time.Time { return then })
		if err != nil {
			t.Fatal(err)
		}
		bank, err := store.NetworkNamed(t.Context(), "bank")
		if err := errors.Join(err, store.Close()); err != nil {
			t.Fatal(err)
		}

		metrics, err := history.Open(dir, log)
		if err != nil {
			t.Fatal(err)
		}
		r, err := metrics.Read(bank, then, then.Add(-10*time.Minute), then, 0, true)
		if err != nil {
			t.Fatal(err)
		}
		size := map[string]float64{"0.2.0": 92_900, "0.3.0": 103_200, "0.4.0": 114_900, "0.5.0": 114_800, "0.6.0": 115_800}[version]
		if got := r.Network.Ledger; len(r.Nodes) == 0 || !slices.ContainsFunc(got, func(v float64) bool { return v > size-100 && v < size+100 }) {
			t.Errorf("%s: got %d nodes and the sizes %v, want a node with a ledger of %.0f bytes", version, len(r.Nodes), got, size)
		}

		index, err := decisions.Open(t.Context(), filepath.Join(dir, "proposals.db"), log)
		if err != nil {
			t.Fatal(err)
		}
		page, err := index.List(t.Context(), bank.Instance(), decisions.Query{Limit: 10})
		if err := errors.Join(err, index.Close()); err != nil {
			t.Fatal(err)
		}
		if page.Housekeeping == 0 {
			t.Errorf("%s: got %+v, want the snapshot of the backup as housekeeping", version, page)
		}
		if got := page.Proposals; len(got) < 2 || got[0].State != "Open" || got[0].Proposer != "member0" || got[len(got)-1].State != "Accepted" {
			t.Errorf("%s: got %+v, want an open proposal of member0 after accepted ones", version, got)
		}
		votedByName := slices.ContainsFunc(page.Proposals, func(p decisions.Proposal) bool {
			return p.ReasonTitle == "Add a user" && p.Tally != nil && len(p.Tally.For) == 1 && p.Tally.For[0].Name == "member0"
		})
		if slices.Contains(promises.Since("0.4.0"), version) && !votedByName {
			t.Errorf("%s: got %+v, want the vote of member0 for a user", version, page.Proposals)
		}
	}
}

// TestPromisedSubscriptionsAndCalls finds what the server has kept for members since 0.4.0.
func TestPromisedSubscriptionsAndCalls(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Since("0.4.0") {
		dir, _ := releasedData(t, version)
		u := &upgrade{Server: &Server{Options: Options{Data: dir}, log: slog.New(slog.DiscardHandler)}, t: t}
		t.Cleanup(u.stop)
		u.must(u.start())
		owners := slices.Collect(maps.Keys(u.r.notifier.Subscribers()))
		if len(owners) != 1 || owners[0].Network != "bank" || len(u.r.notifier.Subscriptions(owners[0])) != 1 {
			t.Errorf("%s: got %+v, want a member of bank with one subscription", version, owners)
		}
		for name, state := range map[string]any{"notifications": new(notify.State), "recoveries": new(votes.Calls)} {
			var stored json.RawMessage
			u.must(u.r.store.Document(name).Load(t.Context(), &stored))
			u.must(u.r.store.Document(name).Load(t.Context(), state))
			promises.Whole(t, name, stored, state)
		}
	}
}

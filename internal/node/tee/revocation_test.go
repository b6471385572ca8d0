package tee_test

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/node/config"
	"synod/internal/node/tee"
)

// TestOlderRevocationListIsNeverUsed follows one node for weeks, on a clock of the test: lists are fetched once a
// day, and used until they end. Whatever a server does, a node never uses an older list.
func TestOlderRevocationListIsNeverUsed(t *testing.T) {
	guest, dir := simulate(t), t.TempDir()
	outsider, err := simulated.NewRoot()
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)))
		list := func(r *simulated.Root, days int, revoked bool) []byte {
			b, err := r.RevocationList(time.Now().Add(time.Duration(days)*24*time.Hour), revoked)
			if err != nil {
				t.Fatal(err)
			}
			return b
		}
		first := list(root(), 10, false)
		var mu sync.Mutex   // a timer alone does not order the test's writes before the node's reads
		var response []byte // nil: the server does not respond
		w := &web{t: t, hosts: []string{"amd.invalid:443"}}
		w.response = func(r *http.Request) (int, []byte, http.Header) {
			switch {
			case response == nil:
				return 0, nil, nil
			case strings.HasSuffix(r.URL.Path, "/cert_chain"):
				return 200, guest.Chip.Endorsements(), nil
			default:
				return 200, response, nil
			}
		}
		cfg := &config.Attestation{EndorsementsCache: dir, EndorsementsServers: []config.EndorsementsServer{
			{Type: "THIM", URL: "unused.invalid"}, {Type: "AMD", URL: "amd.invalid"},
		}}
		var log bytes.Buffer
		start := func() (*tee.Revocations, func()) {
			r := tee.NewRevocations(bare(guest, w), cfg, slog.New(slog.NewTextHandler(&log, nil)))
			ctx, cancel := context.WithCancel(t.Context())
			done := make(chan error)
			products := func() []snp.Product { // each round begins here
				mu.Lock()
				defer mu.Unlock()
				return []snp.Product{snp.Milan}
			}
			go func() { done <- r.Run(ctx, products, func() { log.WriteString("new list\n") }) }()
			synctest.Wait()
			return r, func() {
				cancel()
				if err := <-done; err != nil {
					t.Error(err)
				}
			}
		}
		// verdict is what the node makes of a report.
		verdict := func(r *tee.Revocations) string {
			report, err := guest.Report([64]byte{})
			if err != nil {
				t.Fatal(err)
			}
			_, steps := r.Verifier().Explain(report, guest.Chip.Endorsements(), nil, time.Now())
			for _, s := range steps {
				if s.Check == snp.CheckRevocation && s.Skipped {
					return "skipped"
				}
				if s.Err != nil {
					return s.Err.Error()
				}
			}
			return "valid"
		}
		day := 24 * time.Hour
		r, stop := start()
		for i, x := range []struct {
			after    time.Duration // since the last step
			response func() []byte
			missing  int
			verdict  string
			log      string // what must be new there
		}{
			{0, func() []byte { return nil }, 1, "skipped", "can join with a revoked certificate"},
			{time.Hour, func() []byte { return first }, 0, "valid", "new list"},
			{2 * day, func() []byte { return list(outsider, 10, true) }, 0, "valid", ""},
			{day, func() []byte { return []byte("<html>") }, 0, "valid", ""},
			{day, func() []byte { return list(root(), 30, false) }, 0, "valid", "new list"},
			{day, func() []byte { return first }, 0, "valid", ""}, // a replay
			{35 * day, func() []byte { return nil }, 1, "skipped", "can join with a revoked certificate"},
			{day, func() []byte { return list(root(), 1, true) }, 0, "the certificate SEV-Simulated (serial number 2) was revoked on ", "new list"},
			{9 * day, func() []byte { return nil }, 1, "the certificate SEV-Simulated (serial number 2) was revoked on ", "can join with a revoked certificate"},
		} {
			mu.Lock()
			log.Reset()
			response = x.response()
			mu.Unlock()
			time.Sleep(x.after)
			synctest.Wait()
			if i == 0 {
				stop()
				r, stop = start()
			}
			if got := verdict(r); !strings.HasPrefix(got, x.verdict) || len(r.Missing()) != x.missing || !strings.Contains(log.String(), x.log) {
				t.Errorf("%d: %s, missing %v\n%s", i, got, r.Missing(), log.String())
			}
		}
		if n := len(w.visited); n > 60*24*6+200 || slices.ContainsFunc(w.visited, func(u string) bool {
			return u != "https://amd.invalid:443/vcek/v1/Milan/crl" && u != "https://amd.invalid:443/vcek/v1/Milan/cert_chain"
		}) {
			t.Errorf("%d requests: %.300q", n, w.visited)
		}
		stop()

		// The next process knows what this one learned, also without a server.
		r, stop = start()
		if got := verdict(r); !strings.Contains(got, "was revoked on") {
			t.Errorf("after a restart: %s", got)
		}
		stop()
		for _, name := range []string{"revoked_Milan.pem"} {
			if err := os.WriteFile(dir+"/"+name, []byte("torn"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		cfg.RequireRevocationLists = true
		log.Reset()
		r, stop = start()
		if got := verdict(r); got != "none of the revocation lists is of ARK-Simulated" || !strings.Contains(log.String(), "cannot join") {
			t.Errorf("required, without a list: %s\n%s", got, log.String())
		}
		stop()
		cfg.EndorsementsServers = cfg.EndorsementsServers[:1]
		log.Reset()
		_, stop = start()
		if !strings.Contains(log.String(), "attestation.snp_endorsements_servers has no server of type AMD") {
			t.Errorf("without a server: %s", log.String())
		}
		stop()
	})
}

func TestListsOfAnApplicationsCPUsAreWanted(t *testing.T) {
	r := tee.NewRevocations(tee.Machine{}, &config.Attestation{EndorsementsCache: t.TempDir()}, slog.New(slog.DiscardHandler))
	r.Want(snp.Turin)
	r.Want(snp.Milan)
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // one look, and no server to ask
	err := r.Run(ctx, func() []snp.Product { return []snp.Product{snp.Milan} }, func() {})
	if err != nil || !slices.Equal(r.Missing(), []snp.Product{snp.Milan, snp.Turin}) {
		t.Errorf("the lists of %v are missing: %v", r.Missing(), err)
	}
}

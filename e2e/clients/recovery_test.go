//go:build e2e && unix

package clients

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// TestClientsGoOnAfterRecovery loses a real service while clients with a trust file write to it, and follow its feed.
func TestClientsGoOnAfterRecovery(t *testing.T) {
	dir := t.TempDir()
	first := startService(t, counterApp(t, nil), 1, "--curve", "secp256r1") // the second is on P-384
	file, successions := filepath.Join(dir, "trust.json"), filepath.Join(dir, "successions.json")
	first.Synod(t, "trust", "write", "--out", file)
	front := newDropper(t, first)
	connected := func() *witnesses {
		w := &witnesses{dir: t.TempDir(), trust: object{"policy": file, "timeout_ms": waitLimit.Milliseconds()}}
		for _, language := range languages {
			w.drivers = append(w.drivers, startDriver(t, language))
		}
		w.eachDoes(t, func(d *driver) object { return w.connect(d, front.urls...) })
		return w
	}
	writers, followers := connected(), connected()
	followed := followers.begin(object{"op": "follow", "path": "/app/changes", "since": first.settled(t), "count": 2 * len(languages)})
	before := writers.eachDoes(t, func(*driver) object { return oneWrite })
	fetch := object{"op": "receipt", "transaction_id": before[0].TransactionID}
	savedJSON := first.jsonReceipt(t, before[0].TransactionID)
	disk := t.TempDir()
	first.settled(t)
	testkit.NoError(t, os.CopyFS(filepath.Join(disk, "ledger"), os.DirFS(first.Ledger)))

	first.kill()
	testkit.Retry(t, waitLimit, func() error {
		err := first.get(t, first.Nodes[0], "/node/root", nil)
		if err == nil {
			return errors.New("the node still responds")
		}
		return nil
	})
	written := writers.begin(oneWrite)
	lost := &lostService{member: first.Members[0], cert: first.ServiceCert}
	second := lost.restart(t, disk, false)
	front.moved.Store(new(strings.TrimPrefix(second.URL, "https://")))

	all := slices.Concat(before, <-written)
	var ids []string
	for _, r := range all {
		if r.Error != nil {
			t.Fatalf("a write during the recovery: %v", r.Error)
		}
		ids = append(ids, r.TransactionID)
	}
	slices.Sort(ids)
	for i, r := range <-followed {
		slices.Sort(r.IDs)
		if !slices.Equal(r.IDs, ids) {
			t.Errorf("the feed of %s: got %v, %v, want %v", languages[i], r.IDs, r.Error, ids)
		}
	}

	followers.dir = t.TempDir() // as new clients
	followers.use(t, second.URL)
	endorsed := followers.eachDoes(t, func(*driver) object { return fetch })[0].Receipt
	second.Synod(t, "trust", "successions", "--policy", file, "--out", successions)
	for _, saved := range [][]byte{before[0].Receipt, savedJSON, endorsed, all[len(all)-1].Receipt} {
		writers.eachDoes(t, func(*driver) object {
			return object{"op": "verify", "policy": file, "successions": successions, "receipt": saved, "json": json.Valid(saved)}
		})
	}
}

// begin has all clients run a command in the background.
func (w *witnesses) begin(command object) <-chan []reply {
	replies := make(chan []reply, 1)
	// Goroutine: ends with the command, or with the drivers.
	go func() { replies <- w.each(func(*driver) object { return command }) }()
	return replies
}

func (s *service) jsonReceipt(t *testing.T, id string) []byte {
	t.Helper()
	var text json.RawMessage
	testkit.Retry(t, waitLimit, func() error { return s.get(t, s.Nodes[0], "/node/receipt?transaction_id="+id, &text) })
	return text
}

// wantLostReceiptRefused has the member sign a recovery that has lost a write. The old key must no longer prove it.
func (l *lostService) wantLostReceiptRefused(t *testing.T, s *service) {
	t.Helper()
	successions := filepath.Join(t.TempDir(), "successions.json")
	verify := func(*driver) object {
		return object{"op": "verify", "policy": l.trustFile, "successions": successions, "receipt": l.writtenJSON, "json": true}
	}
	w := &witnesses{drivers: l.drivers}
	harness.WriteJSON(t, successions, object{"value": []string{}})
	w.eachDoes(t, verify)

	s.Synod(t, "trust", "sign", "--as", l.member, "--previous-identity", l.cert, "--accept-loss", "1000")
	s.Synod(t, "trust", "successions", "--out", successions)
	for i, r := range w.each(verify) {
		if r.Error == nil || r.Error.Kind != "wrong_service" {
			t.Errorf("%s: the receipt of a lost write: got %v, want wrong_service", w.drivers[i].language, r.Error)
		}
	}
}

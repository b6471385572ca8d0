package monitor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/consortium/majority"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/member/changes"
	"synod/internal/member/seats"
	"synod/internal/member/state"
	"synod/internal/store/founding"
	"synod/internal/store/wholefile"
)

// The files of a monitor's directory.
const (
	stateFile   = "state.json"   // identity and newest root, in the format of the clients
	recordFile  = "monitor.json" // a record
	webhookFile = "webhook.json" // what the webhook has not taken yet
	marginFile  = "margin.json"  // a marginRecord
	RunLock     = "run.lock"     // held by the monitor
	pollLock    = "poll.lock"    // held while somebody changes the files
)

const recordVersion = 1

// record is what a monitor knows besides the verified root, whose file has the clients' format.
type record struct {
	Version  int       `json:"version"`
	Alerts   []Alert   `json:"alerts"`
	Baseline *baseline `json:"seen,omitempty"`
	// Proven is the time of the last complete poll, and Failing that of the first failed one since.
	Proven   time.Time         `json:"proven,omitzero"`
	Failing  time.Time         `json:"failing,omitzero"`
	Unread   int               `json:"unread,omitempty"`   // see unreadMax
	Searched majority.Searches `json:"searched,omitempty"` // in these attempts
}

// baseline is what the last complete poll has found. The next poll is compared with it.
type baseline struct {
	Anchor    founding.Anchor `json:"anchor"`
	Code      []string        `json:"code"` // of the trusted nodes
	Threshold uint64          `json:"recovery_threshold,omitempty"`
	// Only a keeper has the rest. Up to 0.4.0, it had Supported instead of Votes: the open proposals that its member has submitted or voted on.
	Votes      changes.Mark   `json:"votes,omitzero"`
	JoinPolicy *attest.Policy `json:"join_policy,omitempty"`
	Supported  []string       `json:"supported,omitempty"`
	Seats      []seats.Seat   `json:"seats,omitempty"`
	Voters     []synod.NodeID `json:"voters,omitempty"` // only with seats
}

// anchor returns nil if b is nil.
func (b *baseline) anchor() *founding.Anchor {
	if b == nil {
		return nil
	}
	return &b.Anchor
}

// State is the content of a directory.
type State struct {
	record
	Verified *client.State // identity and newest root; nil before the first contact
}

// Directory is the path of a monitor's files.
type Directory string

func (d Directory) path(name string) string { return filepath.Join(string(d), name) }

// lock waits until no other process changes the files.
func (d Directory) lock(ctx context.Context) (*os.File, error) {
	return state.Lock(ctx, d.path(pollLock))
}

func (d Directory) load() (*State, error) {
	state := &State{}
	err := readJSON(d.path(recordFile), &state.record)
	fresh := errors.Is(err, fs.ErrNotExist)
	switch {
	case fresh:
		state.record = record{Version: recordVersion, Alerts: []Alert{}}
	case err != nil:
		return nil, damaged(err)
	case state.Version != recordVersion:
		return nil, damaged(fmt.Errorf("%s has version %d, want %d", d.path(recordFile), state.Version, recordVersion))
	}
	state.Verified, err = readState(d.path(stateFile))
	if err != nil && (!fresh || !errors.Is(err, fs.ErrNotExist)) {
		return nil, damaged(err)
	}
	return state, nil
}

func damaged(err error) error {
	return hint.Add(err, "restore the directory from a backup. A new directory works too, but forgets the history")
}

// save writes the alerts first: after a crash, the older state only shows their cause again.
func (d Directory) save(state *State) error {
	if err := d.saveRecord(&state.record); err != nil {
		return err
	}
	return wholefile.WriteJSON(d.path(stateFile), state.Verified)
}

func (d Directory) saveRecord(r *record) error {
	var votes changes.Mark
	if r.Baseline != nil {
		votes = r.Baseline.Votes
	}
	return votes.Save(string(d), func() error { return wholefile.WriteJSON(d.path(recordFile), r) })
}

func readJSON(name string, into any) error {
	text, err := textfile.Read(name)
	if err != nil {
		return err
	}
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte("[")) { // often a large export of another tool, so it is not parsed
		return fmt.Errorf("%s begins a JSON array, and a state is one object", name)
	}
	if err := textfile.UnmarshalUnique(text, into); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// readState reads the state file of a monitor, a client or the proxy, and verifies its root.
func readState(name string) (*client.State, error) {
	s := &client.State{}
	if err := readJSON(name, s); err != nil {
		return nil, err
	}
	if s.Root == nil {
		return nil, fmt.Errorf("%s has no signed root: use the state file of a monitor, a client or the proxy", name)
	}
	if err := s.Root.Verify(receiptOptions(s)); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return s, nil
}

// fingerprintOf returns that of a certificate that has verified something.
func fingerprintOf(certPEM []byte) string {
	cert, err := identity.ParseCertPEM(certPEM)
	if err != nil {
		return ""
	}
	return trusted.Fingerprint(cert)
}

// WebhookQueue returns the file for the alerts that a webhook has not taken yet.
func (d Directory) WebhookQueue() Document { return Document(d.path(webhookFile)) }

// Document is a file with the notifier's state, or that of a Margin.
type Document string

// Load implements notify.Document.
func (d Document) Load(_ context.Context, into any) error {
	if err := readJSON(string(d), into); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Save implements notify.Document.
func (d Document) Save(value any) error { return wholefile.WriteJSON(string(d), value) }

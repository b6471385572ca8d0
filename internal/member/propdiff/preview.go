package propdiff

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"synod"
	"synod/internal/consortium/rules"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/store/userkeys"
	"synod/internal/trust/evidence"
)

// Change is one row that the proposal would change. Old is nil for a new row, and New is
// nil for a deleted row.
type Change struct {
	Table, Key string
	Old, New   []byte
}

// Preview has the expected results of a proposal.
type Preview struct {
	Changes []Change // sorted by table and key
	Effects []string // further actions of the node, as text
	// Freezes reports that the proposal would make it impossible to replace the
	// constitution, even with the votes of all members.
	Freezes bool
	// Lasting says what members could no longer undo, in sentences. It includes Freezes.
	Lasting []string
	// Deployed and Proposed are the application before and after. Both are nil if the proposal does not change it.
	Deployed, Proposed *evidence.Application
}

// ErrRefused means that the constitution refuses the proposal, or fails with it.
var ErrRefused = errors.New("the constitution refuses the proposal")

// proposalID is used in place of the proposal's real ID, which `apply` gets.
var proposalID = strings.Repeat("0", 64)

// Preview runs validate and apply of the current constitution, each in a new interpreter.
// It does not keep any changes.
func (s *State) Preview(ctx context.Context, body []byte) (*Preview, error) {
	engine, err := js.NewEngine(js.Config{})
	if err != nil {
		return nil, err
	}
	defer engine.Close()
	tx := s.store.Begin()
	defer tx.Release()
	source, ok, err := tables.GetJSON[string](tx, tables.Constitution, tables.UnitKey())
	if err != nil || !ok {
		return nil, fmt.Errorf("cannot read the constitution in force: %w", errors.Join(err))
	}
	run := func(function string, access js.Access, effects *js.Effects, args ...any) (json.RawMessage, error) {
		out, err := engine.CallGov(ctx, js.GovCall{
			Module: tables.Constitution + "[0]", Source: source, Function: function, Args: args,
			Access: access, Tx: tx, Effects: effects,
		})
		if thrown, ok := errors.AsType[*js.Exception](err); ok {
			return nil, fmt.Errorf("%w: %s throws %s", ErrRefused, function, thrown.Reason)
		}
		return out, err
	}
	verdict, err := run("validate", js.GovReadOnly, nil, string(body))
	if err != nil {
		return nil, err
	}
	var valid struct {
		Valid       bool   `json:"valid"`
		Description string `json:"description"`
	}
	if err := json.Unmarshal(verdict, &valid); err != nil || !valid.Valid {
		return nil, fmt.Errorf("%w: %s", ErrRefused, cmp.Or(rules.RetentionAdvice(valid.Description), valid.Description))
	}
	moves, err := userkeys.PlanMoves(tx, body)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	endings := userkeys.PlanEndings(tx, body)
	p := &Preview{}
	if _, err := run("apply", js.GovReadWrite, p.effects(), string(body), proposalID); err != nil {
		return nil, err
	}
	err = moves.Finish(tx)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	endings.Finish(tx)
	p.compare(s.store, tx)
	before := s.store.Begin()
	defer before.Release()
	p.noteApplications(before, tx)
	p.lasting(ctx, engine, before, tx) // first: replaceable changes tx
	p.Lasting = append(p.Lasting, HostWarnings(body, hasRows(before, tables.Seats))...)
	p.Lasting = append(p.Lasting, RootWarnings(body)...)
	p.Lasting = append(p.Lasting, retentionWarnings(ctx, s.node, retentionIn(before), writtenRetention(tx))...)
	if !replaceable(ctx, engine, tx) {
		if p.Freezes = replaceable(ctx, engine, before); p.Freezes {
			p.Lasting = append([]string{frozen}, p.Lasting...)
		}
	}
	return p, nil
}

// effects returns functions that only record what the node would do.
func (p *Preview) effects() *js.Effects {
	note := func(text string) func() error {
		return func() error { p.Effects = append(p.Effects, text); return nil }
	}
	return &js.Effects{
		TriggerLedgerRekey:           note("a new ledger secret is made and shared"),
		TriggerRecoverySharesRefresh: note("members get new recovery shares"),
		TriggerLedgerChunk:           note("the ledger begins a new file"),
		TriggerSnapshot:              note("a snapshot is taken"),
		TransitionServiceToOpen: func(_, _ []byte) error {
			return note("the service opens, or asks for recovery shares after a recovery")()
		},
		SetSealedResume: func(allowed bool) error {
			if !allowed {
				return note("nodes delete their sealed secrets: the service can be recovered with recovery shares only")()
			}
			return note("nodes keep the service's key and ledger secrets on their disks, sealed to their platform: the service can resume without recovery shares. " +
				"Members give up rollback protection: the host can bring back an older copy of the disks")()
		},
		LatestLedgerSecretSeqno: func() (synod.SeqNo, error) { return 1, nil },
		GenerateEndorsedCertificate: func(_, from string, days int) (string, error) {
			return "(a new certificate)\n", note(fmt.Sprintf("a node gets a new certificate, from %s for %d days", from, days))()
		},
		GenerateNetworkCertificate: func(from string, days int) (string, error) {
			return "(a new certificate)\n", note(fmt.Sprintf("the service gets a new certificate, from %s for %d days", from, days))()
		},
		SetJWTPublicSigningKeys: func(issuer string, _, _ json.RawMessage) error {
			return note("the signing keys of token issuer " + issuer + " are replaced")()
		},
		RemoveJWTPublicSigningKeys: func(issuer string) error {
			return note("the signing keys of token issuer " + issuer + " are removed")()
		},
	}
}

// compare lists the rows whose values in tx differ from the original ones.
func (p *Preview) compare(store *kv.Store, tx *kv.Tx) {
	ws := tx.WriteSet()
	if ws == nil {
		return
	}
	before := store.Begin()
	defer before.Release()
	for _, m := range ws.Maps {
		after := map[string][]byte{}
		for _, w := range m.Writes {
			after[string(w.Key)] = w.Value
		}
		for _, key := range m.Removes {
			after[string(key)] = nil
		}
		for _, key := range slices.Sorted(maps.Keys(after)) {
			old, had := before.Get(m.Name, []byte(key))
			value := after[key]
			if !had && value == nil || had && value != nil && bytes.Equal(old, value) {
				continue
			}
			p.Changes = append(p.Changes, Change{Table: m.Name, Key: key, Old: bytes.Clone(old), New: value})
		}
	}
}

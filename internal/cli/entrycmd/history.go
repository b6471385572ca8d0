package entrycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
)

// noState is the value of --state with which a command remembers nothing.
const noState = "none"

// catchUpWait bounds the time by which a node that has stopped responding delays the end of a command.
const catchUpWait = 5 * time.Second

// history carries the newest signed root from one command to the next, so that the client notices
// a ledger that was shortened or forked in between.
type history struct {
	conn    *command.Conn
	named   string    // by --state
	file    stateFile // "" if nothing is remembered
	service *client.Service
	stored  synod.SeqNo // how far file reaches, as far as this command knows
	members string      // that file has, as far as this command knows
}

// historyKey is the key of a command's *history in its context.
type historyKey struct{}

// connect returns a connection to a service whose history continues the remembered one.
func (h *history) connect(ctx context.Context, opts []client.Option) (*client.Service, error) {
	if h.named == noState {
		h.conn.RemembersNothing = true
		return h.conn.Connect(ctx, opts...)
	}
	state, err := h.load(ctx, opts)
	if err != nil {
		return nil, err
	}
	withState := opts
	if state != nil {
		withState = append(slices.Clip(opts), client.WithState(*state))
		h.stored = state.Root.TxID.SeqNo
		h.members = state.Members
	}
	service, err := h.conn.Connect(ctx, withState...)
	if state != nil && isUnconfirmed(err) {
		return nil, hint.Add(err, fmt.Sprintf("the node may be behind the history in %s. Name another one with --url, or try again later", h.file))
	}
	if err != nil {
		return nil, err
	}
	h.service = service
	// Now, because the command may run for days, or be killed.
	err = h.refuse(h.save(ctx))
	if err != nil {
		service.Close()
		return nil, err
	}
	return service, nil
}

// isUnconfirmed reports whether a node responds, but cannot serve. So does a follower that is behind the
// remembered root, and cannot ask the primary whether that is a rollback. A host can cause this state.
func isUnconfirmed(err error) bool {
	return synod.HasStatus(err, http.StatusServiceUnavailable) && client.StageOf(err) == client.StageConnection
}

// load sets h.file, and returns the state to begin with, or nil.
func (h *history) load(ctx context.Context, opts []client.Option) (*client.State, error) {
	files := []stateFile{stateFile(h.named)}
	if h.named == "" {
		if h.conn.Env().State() == "" {
			return nil, h.refuse(errors.New("there is no home directory"))
		}
		keys, err := h.keys(ctx, opts)
		if err != nil {
			return nil, err
		}
		files = nil
		for _, key := range keys {
			files = append(files, h.fileOf(key))
		}
	}
	h.file = files[0]
	for _, file := range files {
		state, err := file.Load()
		if errors.Is(err, errDamagedState) {
			return nil, command.Unverified(err)
		}
		if err == nil && state != nil && file != h.file {
			// A copy of a ledger has the same earlier keys as its original, so they must not share a file.
			err = h.file.Advance(ctx, *state)
		}
		if err != nil || state != nil {
			return state, h.refuse(err)
		}
	}
	return nil, nil
}

// keys returns the key after which the default file is named, and then a trust file's earlier keys, newest first.
// A new service at the same address has another key. No node may choose the name, or it could ask for a fresh start.
func (h *history) keys(ctx context.Context, opts []client.Option) ([]string, error) {
	pins, err := h.conn.Pins()
	if err != nil {
		return nil, err
	}
	policy, err := h.conn.ReadPolicy()
	switch {
	case err != nil:
		return nil, err
	case len(pins) == 1:
		return []string{pins[0].Fingerprint()}, nil
	case command.IsTrustFile(policy):
		service, err := policy.Consortium.Service()
		if err != nil {
			return nil, command.Unverified(err)
		}
		keys := []string{service.Fingerprint()}
		for _, earlier := range service.Earlier() {
			keys = append(keys, earlier.Fingerprint())
		}
		return keys, nil
	}
	// The user accepts several services, so only a verified connection tells which one this is.
	service, err := h.conn.Connect(ctx, opts...)
	if err != nil {
		return nil, err
	}
	defer service.Close()
	return []string{cmp.Or(service.Trusted(), service.Fingerprint())}, nil
}

func (h *history) fileOf(key string) stateFile {
	return stateFile(command.EntryStateFile(h.conn.Env(), key))
}

// save stores what the connection has verified since the last call.
func (h *history) save(ctx context.Context) error {
	if h.file == "" || h.service == nil {
		return nil
	}
	state := h.service.State()
	if state.Root.TxID.SeqNo <= h.stored && state.Members == h.members {
		return nil
	}
	h.stored = state.Root.TxID.SeqNo
	h.members = state.Members
	if err := h.file.Advance(ctx, state); err != nil || h.named != "" {
		return err
	}
	// A trust file has followed a recovery. The user may name the new key next time.
	if present := h.fileOf(h.service.Fingerprint()); present != h.file {
		return present.Advance(ctx, state)
	}
	return nil
}

// refuse returns the error of a command that cannot remember the history, or nil if err is nil.
func (h *history) refuse(err error) error {
	if err == nil {
		return nil
	}
	h.file = ""
	if h.named != "" {
		return fmt.Errorf("--state: %w", err)
	}
	return hint.Add(fmt.Errorf("the ledger's history cannot be remembered: %w", err),
		"name a file that lasts with --state FILE. With --state "+noState+", the command goes on, and a rollback can go unnoticed")
}

// catchUp fetches the newest root, because imports and lists get no root with their entries.
// It returns the command's error, or that of a ledger that has lost entries during the command.
func (h *history) catchUp(ctx context.Context, err error) error {
	if h.file == "" || h.service == nil || client.StageOf(err) == client.StageConnection {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpWait)
	defer cancel()
	defer h.service.Close()
	_, failed := h.service.Sync(ctx)
	if errors.As(failed, new(*client.HistoryError)) {
		return failed
	}
	if failed != nil && err == nil {
		command.Warn(h.conn.Env(), "the ledger's history is remembered only in part, so a loss of its newest entries can go unnoticed: %s", failed)
	}
	return err
}

// finish saves the state after a command, and returns the command's error with advice.
func (h *history) finish(ctx context.Context, err error) error {
	ctx = context.WithoutCancel(ctx) // Ctrl-C is the usual end of a long import
	err = h.catchUp(ctx, err)
	if failed := h.save(ctx); failed != nil {
		// The command's writes are committed, so it must not fail.
		command.Warn(h.conn.Env(), "the ledger's history is not remembered, so a rollback can go unnoticed: %s. Pass --state FILE, or --state %s", failed, noState)
	}
	refused, isIdentity := errors.AsType[*client.IdentityError](err)
	switch {
	case h.file == "":
		return err
	case errors.As(err, new(*client.HistoryError)):
		return hint.Add(err, fmt.Sprintf("entries may be lost: keep your receipts and exports. If the members confirm the loss, go on with "+
			"`synod monitor accept --state %s`, with the same --url and --service-cert or --policy. To read the ledger meanwhile, pass --state %s", h.file, noState))
	case errors.Is(err, errDamagedState), isIdentity && refused.Reason == client.ReasonState:
		return hint.Add(err, fmt.Sprintf("restore %s from a copy, or name another file with --state. If you delete it, an earlier rollback goes unnoticed", h.file))
	}
	return err
}

// hasLeftKey reports whether the service is refused although it has a pinned key, because the state has a later one.
func (h *history) hasLeftKey(refused *client.IdentityError) bool {
	pins, err := h.conn.Pins()
	if err != nil || h.stored == 0 {
		return false
	}
	cert, err := identity.ParseCertPEM(refused.Certificate)
	if err != nil {
		return false
	}
	_, pinned := pins.Match(cert)
	return pinned
}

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
	// onlyProves is set for a command that reads one named transaction. No rollback makes its receipt false.
	onlyProves bool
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
		return h.connectUnconfirmed(ctx, opts, err)
	}
	if err != nil {
		return nil, err
	}
	h.service = service
	// Now, because the command may run for days, or be killed.
	if err := h.unlessDefault(h.save(ctx)); err != nil {
		service.Close()
		return nil, err
	}
	return service, nil
}

// isUnconfirmed reports whether a node responds, but cannot serve. So does a follower that is behind the
// remembered root, and cannot ask the primary whether that is a rollback.
func isUnconfirmed(err error) bool {
	return synod.HasStatus(err, http.StatusServiceUnavailable) && client.StageOf(err) == client.StageConnection
}

// connectUnconfirmed lets scripts of release 0.3.0 still get a receipt from such a node. A host can cause
// this state, so no command that writes, or that needs the newest entries, may go on.
func (h *history) connectUnconfirmed(ctx context.Context, opts []client.Option, cause error) (*client.Service, error) {
	if !h.onlyProves || h.named != "" {
		return nil, hint.Add(cause, fmt.Sprintf("the node may be behind the history in %s. Name another one with --url, or try again later. "+
			"To read what it has, pass --state %s", h.file, noState))
	}
	command.Warn(h.conn.Env(), "the node cannot confirm that it continues the history in %s, so a rollback can go unnoticed. "+
		"To make this an error, name that file with --state", h.file)
	h.file = ""
	return h.conn.Connect(ctx, opts...)
}

// load sets h.file, and returns the state to begin with, or nil.
func (h *history) load(ctx context.Context, opts []client.Option) (*client.State, error) {
	files := []stateFile{stateFile(h.named)}
	if h.named == "" {
		if h.conn.Env().State() == "" {
			return nil, h.unlessDefault(errors.New("there is no home directory"))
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
			return state, h.unlessDefault(err)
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
	return stateFile(h.conn.Env().State().Path("entry", key+".json"))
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

// unlessDefault turns a failure of the default file into a warning: released scripts run without a home.
func (h *history) unlessDefault(err error) error {
	if err == nil {
		return nil
	}
	h.file = ""
	if h.named != "" {
		return fmt.Errorf("--state: %w", err)
	}
	h.warn(err)
	return nil
}

func (h *history) warn(err error) {
	command.Warn(h.conn.Env(), "the ledger's history is not remembered, so a rollback can go unnoticed: %s. Pass --state FILE, or --state %s", err, noState)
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
		h.warn(failed) // the command's writes are committed, so it must not fail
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

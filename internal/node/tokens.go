package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"synod"
	"synod/app"
	"synod/internal/base/ctxtime"
	"synod/internal/consensus"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/gov"
	"synod/internal/node/nodewire"
	"synod/internal/node/oidc"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

const (
	// tokenKeysLeast is the shortest time between two refreshes of all issuers.
	tokenKeysLeast = time.Second
	// tokenIssuersAtOnce is the number of issuers that are asked at the same time.
	tokenIssuersAtOnce = 8
	// keysWanted begins a message to the primary, before the name of an issuer whose keys it should
	// fetch. No message of raft begins with a zero.
	keysWanted = "\x00\x01"
)

// errIssuerChanged means that a response belongs to settings that members have replaced.
var errIssuerChanged = errors.New("the issuer or its CA certificate bundle has changed during the request")

// tokenKeys refreshes the keys that verify tokens.
type tokenKeys struct {
	cfg      *config.Config
	log      core.Logger
	state    *core.State
	store    *kv.Store
	replica  *consensus.Replica
	transact core.Transact
	locator  *core.Locator

	send     func(to synod.NodeID, message []byte) bool
	schedule oidc.Schedule
	wake     chan struct{} // buffer of one

	// These mean that tables have changed since run has read them.
	settingsChanged, keysChanged atomic.Bool
	setInView                    atomic.Uint64 // of the last change of the issuers

	attempts, successes, failures atomic.Uint64
}

func (t *tokenKeys) onIssuers(id synod.TxID, w kv.MapWrites) {
	t.setInView.Store(uint64(id.View))
	t.onBundles(id, w)
}

func (t *tokenKeys) onBundles(synod.TxID, kv.MapWrites) {
	t.settingsChanged.Store(true)
	t.wakeUp()
}

func (t *tokenKeys) onKeys(synod.TxID, kv.MapWrites) {
	t.keysChanged.Store(true)
	t.wakeUp()
}

// onUnknownKey notes that no known key has signed a token that names the issuer iss.
func (t *tokenKeys) onUnknownKey(iss string) {
	if t.schedule.Want(iss) {
		t.wakeUp()
	}
}

func (t *tokenKeys) wakeUp() {
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

// run fetches the keys that are due while this node is primary. Other nodes tell the primary
// which issuers' keys their clients have missed.
func (t *tokenKeys) run(ctx context.Context) error {
	regular := time.NewTicker(max(t.cfg.JWT.KeyRefreshInterval, tokenKeysLeast))
	defer regular.Stop()
	var fetches errgroup.Group
	var view synod.View // in which this node has last read the issuers of an open service
	for {
		all := false
		select {
		case <-ctx.Done():
			return fetches.Wait()
		case <-regular.C:
			all = true
		case <-time.After(ctxtime.UntilNext(time.Second)):
		case <-t.wake:
		}
		role := t.replica.Role()
		// A new primary does not know when the keys were fetched, or whether that has failed.
		if role.Leader != 0 && role.View != view && t.state.AppOpen() {
			all, view = true, role.View
		}
		settingsChanged := t.settingsChanged.Swap(false)
		keysChanged := t.keysChanged.Swap(false)
		all = all || settingsChanged
		if all || keysChanged {
			t.readIssuers(ctx, all)
		}
		if !role.Leading {
			t.tellPrimary()
			continue
		}
		for _, issuer := range t.schedule.Start(time.Now(), tokenIssuersAtOnce) {
			inherited := !issuer.Responded && t.setInView.Load() != uint64(role.View)
			// Goroutines: one fetch for each issuer that is due, with a timeout. The caller waits.
			fetches.Go(func() error {
				t.attempt(ctx, issuer, inherited)
				t.wakeUp()
				return nil // one failed issuer must not stop the others
			})
		}
	}
}

func (t *tokenKeys) tellPrimary() {
	if primary, ok := t.locator.Primary(); ok {
		for _, issuer := range t.schedule.TakeWanted(time.Now()) {
			t.send(primary, []byte(keysWanted+issuer))
		}
	}
}

// readIssuers passes the issuers in the tables to the schedule.
func (t *tokenKeys) readIssuers(ctx context.Context, due bool) {
	tx := t.store.Begin()
	defer tx.Release()
	roots, err := issuersToAsk(tx)
	constraints := map[string][]string{}
	if err == nil && len(roots) > 0 {
		err = tables.EachJSON(tx, tables.JWTSigningKeys, func(_ string, keys []tables.JWTKey) bool {
			for _, key := range keys {
				constraints[key.Issuer] = append(constraints[key.Issuer], key.Constraint)
			}
			return true
		})
	}
	if err != nil {
		t.log.LogAttrs(ctx, slog.LevelWarn, "JWT key auto-refresh: failed to read the token issuers", slog.String("err", err.Error()))
		return
	}
	t.schedule.Set(roots, constraints, due)
}

// issuersToAsk returns the issuers whose keys nodes refresh, with the CA certificates for
// their servers.
func issuersToAsk(tx *kv.Tx) (map[string]oidc.Roots, error) {
	roots := map[string]oidc.Roots{}
	var failed error
	err := tables.EachJSON(tx, tables.JWTIssuers, func(issuer string, row tables.JWTIssuer) bool {
		if !row.AutoRefresh {
			return true
		}
		bundle, found, err := tables.GetJSON[string](tx, tables.CACertBundles, []byte(row.CACertBundleName))
		// If members have named a bundle that is missing, they want no other roots in its place.
		roots[issuer] = oidc.Roots{Bundle: bundle, Public: !found && row.CACertBundleName == ""}
		failed = err
		return err == nil
	})
	return roots, errors.Join(err, failed)
}

// attempt refreshes the keys of an issuer, and counts the result. inherited means that this node has
// neither heard from the issuer nor been primary when members set it.
func (t *tokenKeys) attempt(ctx context.Context, issuer oidc.Issuer, inherited bool) {
	err := t.refresh(ctx, issuer.Name, issuer.Roots)
	if ctx.Err() != nil || core.NotLeading(err) || errors.Is(err, errIssuerChanged) {
		t.schedule.Abandon(issuer.Name, time.Now())
		return
	}
	t.schedule.End(issuer.Name, time.Now(), err)
	t.attempts.Add(1)
	if err == nil {
		t.successes.Add(1)
		return
	}
	// CCF's tests require that these two cases leave the count at 0 (CCF: tests/jwt_test.py). The
	// list of failing issuers has them.
	excused := errors.Is(err, oidc.ErrHeader) || (inherited && errors.Is(err, oidc.ErrNoResponse))
	if !excused {
		t.failures.Add(1)
	}
	t.log.LogAttrs(ctx, slog.LevelWarn, "JWT key auto-refresh: failed to refresh keys", slog.String("issuer", issuer.Name), slog.String("err", err.Error()))
}

// refresh replaces the keys of an issuer with those that it publishes.
func (t *tokenKeys) refresh(ctx context.Context, issuer string, roots oidc.Roots) error {
	bundle := roots.PEM()
	if bundle == "" {
		return errors.New("the issuer's CA certificate bundle does not exist: members have to set it")
	}
	if roots.Public {
		t.log.LogAttrs(ctx, slog.LevelInfo, "JWT key auto-refresh: the issuer names no CA certificate bundle, so the public roots in the node's binary count", slog.String("issuer", issuer))
	}
	keys, err := oidc.Fetch(ctx, issuer, []byte(bundle), t.cfg.JWT.ResponseSizeMax)
	if err != nil {
		return err
	}
	for _, unused := range gov.UnusedKeys(issuer, keys.Issuer, keys.Set) {
		t.log.LogAttrs(ctx, slog.LevelDebug, "JWT key auto-refresh: key ignored", slog.String("issuer", issuer), slog.String("reason", unused.Error()))
	}
	err = t.transact(func(tx *kv.Tx) error {
		// The host can delay the response until members or a catch-up have replaced the bundle.
		now, err := issuersToAsk(tx)
		if err != nil {
			return err
		}
		if now[issuer] != roots {
			return errIssuerChanged
		}
		return gov.RefreshSigningKeys(tx, issuer, keys.Issuer, keys.Set)
	})
	if err != nil {
		return fmt.Errorf("store signing keys: %w", err)
	}
	return nil
}

// refreshes returns the counts of this node only, as in CCF.
func (t *tokenKeys) refreshes(*app.Context) (nodewire.KeyRefreshes, error) {
	out := nodewire.KeyRefreshes{Successes: t.successes.Load(), Failures: t.failures.Load(), Attempts: t.attempts.Load(), Failing: map[string]int{}}
	if t.replica.Role().Leading {
		out.Failing = t.schedule.Failing()
	}
	return out, nil
}

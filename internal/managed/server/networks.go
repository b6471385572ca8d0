package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/managed/azure"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/managed/portal"
	"synod/internal/managed/provision/release"
	"synod/internal/managed/telemetry"
)

// Networks are the networks behind the API and the portal. The server manages them itself, unless
// Options.Networks names others.
type Networks struct {
	Store NetworkStore
	// Freshness returns the present limits for the age of a status.
	Freshness func() model.Freshness
	// Accounts returns the store of subscriptions, groups, roles and the audit log. own is the server's
	// own one, to which most calls go. Nil stands for own. The server calls it once, before it serves.
	Accounts func(own *model.Store) azure.AccountStore
	Releases interface {
		Get(name string) (release.Release, bool)
	}

	// Stores are the allowed backup stores. The functions are those of a backupjob.Runner.
	Stores      backupstore.Policy
	ListBackups func(ctx context.Context, address string) ([]model.BackupRecord, error)
	FindBackup  func(ctx context.Context, address, name string) (model.BackupRecord, error)
	BackupFiles azure.BackupFiles
	Ledger      func(ctx context.Context, n model.Network) (nodefiles.Source, error)
	// BackupPolicy, Deleted and AllowCopy are those of azure.Config.
	BackupPolicy model.BackupPolicy
	Deleted      func(ctx context.Context) ([]model.Deleted, error)
	AllowCopy    func(ctx context.Context, from, to model.NetworkID, service string) error
	// ProveAttachment is that of azure.Config, and FollowAttached follows the attached networks until ctx ends. Both may be nil.
	ProveAttachment func(ctx context.Context, a model.Attachment) (client.State, error)
	FollowAttached  func(ctx context.Context) error
	// AskNode reads a path of the node at an address, as a member.
	AskNode func(ctx context.Context, n model.Network, address, path string) ([]byte, error)
	// Polling returns the result of member.Operator.Polling.
	Polling func(context.Context) []client.Option
	// LogFiles returns the newest log file of each node of a network, by ordinal.
	LogFiles func(ctx context.Context, n model.Network) (map[int]string, error)
	// MetricLabels is needed if two networks can have the same name.
	MetricLabels telemetry.Labels

	// Run does the work behind these functions until ctx ends.
	Run func(ctx context.Context) error
}

// releasesFor returns the releases that a network can run, newest first.
func (n *Networks) releasesFor(network model.Network) []portal.Release {
	listed, ok := n.Releases.(interface{ List() []release.Release })
	if !ok {
		return nil
	}
	var all []release.Release
	for _, r := range listed.List() {
		if r, ok := r.OfKind(network.Desired.Kind); ok && (r.CheckVersion() == nil || r.Name == network.Status.Release) {
			all = append(all, r)
		}
	}
	slices.SortStableFunc(all, func(a, b release.Release) int {
		if a.NewerThan(b) {
			return -1
		}
		return 1
	})
	current, _ := n.Releases.Get("")
	own, known := n.Releases.Get(network.Status.Release)
	out := make([]portal.Release, len(all))
	for i, r := range all {
		out[i] = portal.Release{Name: r.Name, AddedAt: r.AddedAt, Digest: r.HostData, Notes: r.Notes, Current: r.Name == current.Name, Newer: known && r.NewerThan(own)}
	}
	return out
}

// checkRelease returns an error unless a network of a kind can run a release.
func (s *Server) checkRelease(releases release.Source, name, kind string) error {
	r, ok := releases.Get(name)
	if !ok {
		return fmt.Errorf("unknown release %q", name)
	}
	if err := r.CheckVersion(); err != nil {
		return fmt.Errorf("%s: %s", err.Error(), hint.Of(err))
	}
	if _, ok := r.OfKind(kind); ok {
		return nil
	}
	advice := "start the server with synod-ledger beside synod, or with --ledger-binary"
	switch {
	case s.Networks != nil:
		advice = "choose a release with an image for ledgers"
	case name != "":
		advice = "add a release with synod server releases add --ledger"
	case r.Machine != nil:
		advice = "start the server with --ledger-image"
	}
	return fmt.Errorf("release %s has no synod-ledger: %s", r.Name, advice)
}

// NetworkStore keeps networks.
type NetworkStore interface {
	azure.NetworkStore
	// Watch returns a channel with future changes.
	Watch(ctx context.Context) <-chan model.Change
}

// accounts returns the store of subscriptions, groups, roles and the audit log.
func (n *Networks) accounts(own *model.Store) azure.AccountStore {
	if n.Accounts == nil {
		return own
	}
	return n.Accounts(own)
}

// recent returns the store from which users read the networks.
func (n *Networks) recent() recentStore { return recentStore{n.Store, n.Freshness} }

// portalStore returns the store of the portal.
func (n *Networks) portalStore(own *model.Store) portal.Store {
	return portalStore{n.recent(), own, own}
}

// portalStore combines the store of the networks with the server's own one. On Kubernetes, they differ.
type portalStore struct {
	recentStore
	portal.AccountStore
	own *model.Store
}

// Watch implements portal.Store. It returns the changes of both stores.
func (s portalStore) Watch(ctx context.Context) <-chan model.Change {
	if s.NetworkStore == NetworkStore(s.own) {
		return s.own.Watch(ctx)
	}
	all := make(chan model.Change)
	networks, own := s.NetworkStore.Watch(ctx), s.own.Watch(ctx)
	// Goroutine: passes on the changes of both stores until the context ends.
	go func() {
		defer close(all)
		for {
			var c model.Change
			var ok bool
			select {
			case c, ok = <-networks:
			case c, ok = <-own:
			}
			if !ok { // ctx has ended, or a store is closed
				return
			}
			select {
			case all <- c:
			case <-ctx.Done():
				return
			}
		}
	}()
	return all
}

// forgetDeleted removes what deleted networks have left. It compares with the networks that exist, because
// on Kubernetes they are also deleted without this server.
func (r *running) forgetDeleted(ctx context.Context, all []model.Network) {
	exists := map[string]bool{}
	for _, n := range all {
		exists[n.Instance()] = true
	}
	if err := errors.Join(r.store.ForgetInvitations(ctx, all), r.decisions.Keep(ctx, exists)); err != nil && ctx.Err() == nil {
		r.log.WarnContext(ctx, "failed to remove the invitations and proposals of deleted networks; retrying", "err", err.Error())
	}
}

// backupsFor lists the backups in a network's store, and then those in the default one. That has the backups from before
// the network got its own.
func (n *Networks) backupsFor(ctx context.Context, network model.Network) ([]model.BackupRecord, error) {
	target := network.Desired.Backup.Target
	all, err := n.ListBackups(ctx, target)
	if err != nil {
		return all, err
	}
	var earlier []model.BackupRecord
	if target != "" && n.Stores.HasDefault() {
		earlier, err = n.ListBackups(ctx, "store:default")
	}
	for _, b := range earlier {
		if !slices.ContainsFunc(all, func(other model.BackupRecord) bool { return other.Share == b.Share }) {
			all = append(all, b)
		}
	}
	if network.Status.Retention != nil { // an erasure also waits for the backups in the other named stores
		for _, name := range slices.Sorted(maps.Keys(n.Stores.Named)) {
			if name != "default" && "store:"+name != target {
				others, _ := n.ListBackups(ctx, "store:"+name) // the condition HistoryErased reports a store that fails
				all = append(all, others...)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b model.BackupRecord) int { return b.At.Compare(a.At) })
	return all, err
}

package backupjob

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/release"
)

// Options configure a Runner. The fields are those of provision.Options, without defaults.
type Options struct {
	Store    Store
	Driver   driver.Driver
	Operator *member.Operator // may be nil if the Runner only lists and finds backups
	Releases release.Source
	Log      *slog.Logger
	Now      func() time.Time
	Key      func(model.NetworkID) string
	Hosts    []string
	Stores   backupstore.Policy
	Scratch  string
	Deleted  func(context.Context) ([]model.Deleted, error)

	LastRecords func(context.Context) ([]model.Network, error)
	HasSchedule func(model.NetworkID) bool
}

// Store is the part of provision.Store that backups need.
type Store interface {
	Networks(ctx context.Context, filter model.Filter) ([]model.Network, error)
	NetworkAndOperation(ctx context.Context, id model.NetworkID) (model.Network, *model.Operation, error)
	Operations(ctx context.Context, id model.NetworkID, limit int) ([]model.Operation, error)
	StartOperation(ctx context.Context, op *model.Operation) error
}

// Runner makes, lists, rehearses and fetches the backups of all networks.
type Runner struct {
	o Options
	// onOwnDisk has the addresses of the named stores that are on the server's own disk. It is read-only.
	onOwnDisk []string

	mu      sync.Mutex
	backups map[string]backupState  // guarded by mu, by the key of the network
	files   map[string]connected    // the same
	named   map[nameScope]time.Time // guarded by mu: the time in the newest name that was chosen

	numbers map[nameScope]map[string]uint32 // guarded by mu: the last result of numbersOf

	savingMade sync.Mutex // held by saveMade: a continuous backup runs beside a whole one
}

// New returns a Runner. Call Run to start the backups that the networks' policies ask for.
func New(o Options) *Runner {
	r := &Runner{
		o: o, backups: map[string]backupState{}, files: map[string]connected{},
		named: map[nameScope]time.Time{}, numbers: map[nameScope]map[string]uint32{},
	}
	for name, st := range o.Stores.Named {
		if r.isOnOwnDisk(st) {
			r.onOwnDisk = append(r.onOwnDisk, "store:"+name)
		}
	}
	return r
}

// isOnOwnDisk reports whether a store is in the same file system as the server's data, and so as the nodes' files.
func (r *Runner) isOnOwnDisk(st backupstore.Store) bool {
	device := backupstore.Device(st)
	return device != 0 && !r.RemoteDisks() && device == backupstore.DeviceOf(r.o.Scratch)
}

// RemoteDisks reports whether the nodes' disks are on other machines, which fetch backups themselves.
func (r *Runner) RemoteDisks() bool {
	_, local := r.o.Driver.(driver.Local)
	return !local
}

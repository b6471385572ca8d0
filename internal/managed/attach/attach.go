package attach

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/managed/provision/backupjob"
	"synod/internal/managed/provision/observe"
	"synod/internal/trust/evidence"
)

// interval is the pause between two rounds, and between two proofs.
const interval = 2 * time.Second

// Options are what Run needs. All fields are required.
type Options struct {
	Store   *model.Store
	Backups *backupjob.Runner
	// Dir gets a monitor's directory for each network.
	Dir        string
	NewWatcher func(network string) *observe.Watcher
	Notify     func(notify.Notification) error
	Log        *slog.Logger
}

// Run follows all attached networks until ctx ends.
func (o Options) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	followed := map[string]bool{}
	followAll := func() error {
		networks, err := o.Store.Networks(ctx, model.Filter{})
		for _, n := range networks {
			if n.IsAttached() && !followed[n.Instance()] {
				followed[n.Instance()] = true
				// Goroutine: follows one network, until that is deleted or ctx ends. Run waits.
				running.Go(func() { o.follow(ctx, n) })
			}
		}
		return err
	}
	changes := o.Store.Watch(ctx)
	err := followAll()
	if err != nil {
		return err
	}
	for change := range changes {
		if change.Kind != model.ChangeNetwork && change.Kind != model.ChangeAll {
			continue
		}
		err = followAll()
		if err != nil {
			return err
		}
	}
	return nil
}

// follower follows one network. It belongs to one goroutine.
type follower struct {
	Options
	net      model.Network
	prover   *prover // nil before the first round
	contacts contacts
	watcher  *observe.Watcher
	backup   backupRun

	served       time.Time // when the service was last seen with a primary; at first, the follower's start
	keepersReady bool      // at that time
	migration    migration
}

func (o Options) follow(ctx context.Context, n model.Network) {
	f := &follower{Options: o, net: n, watcher: o.NewWatcher(n.ID.Name), served: time.Now()}
	defer f.stop()
	said := ""
	for {
		ended, err := f.round(ctx)
		if ended || ctx.Err() != nil {
			return
		}
		switch {
		case err == nil:
			said = ""
		case err.Error() != said:
			said = err.Error()
			o.Log.WarnContext(ctx, "failed to follow an attached network; retrying", "network", n.ID.Name, "err", said)
		}
		_ = ctxtime.Sleep(ctx, interval) // the next round ends with ctx
	}
}

func (f *follower) stop() {
	f.backup.stop()
	f.prover.stop()
	f.contacts.close()
	f.watcher.Close()
}

func (f *follower) dir() string { return filepath.Join(f.Dir, f.net.Instance()) }

// round observes the service, and stores the status. ended says that the network is gone.
func (f *follower) round(ctx context.Context) (ended bool, _ error) {
	n, op, err := f.Store.NetworkAndOperation(ctx, f.net.ID)
	if errors.Is(err, model.ErrNotFound) || err == nil && n.Instance() != f.net.Instance() {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	isOther := f.prover == nil || !reflect.DeepEqual(n.Desired.Attached, f.net.Desired.Attached)
	f.net = n
	if n.Desired.Deleted {
		err = f.forget(ctx, op)
		return err == nil, err
	}
	if n.AcceptsLoss() {
		err = f.acceptLoss()
		if err != nil {
			return false, err
		}
	}
	if isOther || n.AcceptsLoss() {
		f.prover.stop()
		f.contacts.close()
		f.contacts = contacts{named: n.Desired.Attached.Addresses(), proven: addressesOf(n.Status.Nodes)}
		f.prover = startProver(ctx, f.dir(), *n.Desired.Attached)
	}
	f.observe(ctx)
	if ctx.Err() != nil { // to an interrupted observation, healthy nodes look as if they did not respond
		return true, nil //nolint:nilerr // the server stops
	}
	err = f.Store.PutStatusUnlessChanged(ctx, f.net)
	if errors.Is(err, model.ErrNotFound) { // a user has just changed the network
		return false, nil
	}
	f.runOperation(ctx, op)
	return false, err
}

// acceptLoss begins again at the owner's new trust file. Until the status is stored, each round repeats that.
func (f *follower) acceptLoss() error {
	policy, err := evidence.ParsePolicy([]byte(f.net.Desired.Attached.TrustFile))
	if err != nil {
		return err
	}
	f.backup.stop()
	f.backup.id = "" // so that an interrupted backup begins again
	f.prover.stop()
	err = os.RemoveAll(f.dir())
	if err != nil {
		return err
	}
	leaveHistory(&f.net, policy.Consortium.ServiceCertificate)
	return nil
}

// leaveHistory moves a status on to the accepted history. The earlier keys still verify their backups. But without
// Identity.From they are not the network's own, so the server neither extends these backups nor lets them expire.
func leaveHistory(n *model.Network, certificate string) {
	status := &n.Status
	if !identity.SameKey(status.ServiceCertificate, certificate) {
		status.PreviousIdentities = append(status.PreviousIdentities, model.Identity{Certificate: status.ServiceCertificate, Until: n.Desired.LossAcceptedAt})
	}
	for i := range status.PreviousIdentities {
		status.PreviousIdentities[i].From = time.Time{}
	}
	status.ServiceCertificate, status.LossAcceptedAt = certificate, n.Desired.LossAcceptedAt
	status.CommittedSeqno, status.Retention = 0, nil
	status.Conditions = slices.DeleteFunc(status.Conditions, func(c model.Condition) bool { return c.Type == model.ConditionHistoryProven })
}

// forget deletes the network. Its service runs on, and its backups stay.
func (f *follower) forget(ctx context.Context, op *model.Operation) error {
	f.stop()
	err := os.RemoveAll(f.dir())
	if err != nil {
		return err
	}
	err = f.Store.DeleteNetwork(ctx, f.net.ID)
	if err != nil || op == nil {
		return err
	}
	op.Status = model.OperationSucceeded
	err = f.Store.UpdateOperation(ctx, *op)
	if errors.Is(err, model.ErrOperationEnded) { // package provision ends the operations of networks that are gone
		return nil
	}
	return err
}

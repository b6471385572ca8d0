package backupjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// A continuous backup is named after the service that has begun it, and goes on through each recovery that keeps all
// its entries. If a recovery or a sealed resume cuts the ledger, the backup stays as it is, and the service begins
// another one. So it does if the backup is damaged, and after a move of the horizon (pruned.go).
// Further ones of the same service are NAME-2, NAME-3 and so on.

// replaceAfterMax bounds how old a damaged continuous backup must be before it is replaced. That age doubles with each
// number: if a node's own file is bad, each new copy is damaged too, and they must not fill the store.
const replaceAfterMax = 24 * time.Hour

// chain is the continuous backup that a network's nodes are known to continue.
type chain struct {
	name  string
	valid string // the store, the service and the nodes for which this is known
}

// continuousChain returns the name of the continuous backup to extend. It compares it with the ledger only when the
// nodes have changed, as they do in each resume.
func (r *Runner) continuousChain(ctx context.Context, n model.Network, st backupstore.Store) (string, error) {
	first, err := continuousName(n)
	if err != nil {
		return "", err
	}
	valid := st.String() + " " + first
	for _, node := range n.Status.Nodes {
		valid += fmt.Sprint(" ", node.NodeID, node.Role)
	}
	r.changeState(n.ID, func(s *backupState) {
		if s.continuous.service != first { // what the backup had of the previous service says nothing about this one
			s.continuous.service, s.continuous.completeAt, s.continuous.rotation = first, time.Time{}, rotation{}
		}
	})
	continuous := r.backupState(n.ID).continuous
	if continuous.chain.valid == valid {
		e, err := backup.Look(ctx, st, continuous.chain.name)
		if err == nil && e.Damage == "" {
			return e.Name, nil
		}
		if e.Manifest == nil && errors.Is(err, backupstore.ErrNotFound) && isRecovering(n) {
			return "", backup.ErrNothing // it begins when the service is open
		}
	}
	src, err := r.Files(ctx, n)
	if err != nil {
		return "", err
	}
	names, err := st.Dirs(ctx)
	if err != nil {
		return "", err
	}
	next := chainName(first, newestChain(append(names, r.backupState(n.ID).renewal.name), first)+1)
	names = r.withoutRenewal(n.ID, names)
	number := newestChain(names, first)
	name := cmp.Or(presentChain(n, names), first)
	e, err := backup.Look(ctx, st, name)
	foreign := number == 0 && e.Manifest != nil && !mayExtend(n, e.Manifest)
	if err == nil && e.Damage == "" && !foreign {
		err = e.Manifest.ContinuesIn(ctx, st, src, n.Status.ServiceCertificate)
	}
	switch {
	case foreign, number == 0 && (errors.Is(err, backup.ErrDamaged) || errors.Is(err, backup.ErrLaterFormat)):
		name = next
	case e.Damage != "" && e.Manifest != nil && r.within(e.Manifest.CreatedAt, backoff.Pause(number, scheduleEvery, replaceAfterMax)):
		return "", backup.ErrNothing
	case e.Damage != "":
		r.o.Log.WarnContext(ctx, "the continuous backup is damaged; beginning a new one", "network", n.ID.Name, "kept", name, "backup", next)
		name = next
	case e.Manifest == nil && errors.Is(err, backupstore.ErrNotFound): // Append begins it
	case errors.Is(err, backupstore.ErrArchived):
		r.o.Log.WarnContext(ctx, "the continuous backup is archived; beginning a new one", "network", n.ID.Name, "kept", name, "backup", next)
		name = next
	case errors.Is(err, backup.ErrPruned):
		r.o.Log.InfoContext(ctx, "the ledger was pruned; beginning a new continuous backup", "network", n.ID.Name, "kept", name, "backup", next)
		name = next
	case errors.Is(err, backup.ErrCut):
		r.o.Log.WarnContext(ctx, "the ledger was cut; beginning a new continuous backup", "network", n.ID.Name, "kept", name, "backup", next)
		name = next
	case errors.Is(err, backup.ErrBehind) && isRecovering(n):
		return "", backup.ErrNothing // its next file comes when it is open
	case errors.Is(err, backup.ErrBehind) && !r.within(continuous.rotation.at, continuous.rotation.pause):
		r.rotateContinuous(ctx, n, commitPoint{}, false)
		return "", backup.ErrNothing // the next call compares the new file
	case err != nil:
		return "", err
	}
	r.changeState(n.ID, func(s *backupState) { s.continuous.chain = chain{name, valid} })
	return name, nil
}

// presentChain returns the continuous backup among names that a network has begun last, or "".
func presentChain(n model.Network, names []string) string {
	oldestFirst := append(n.Status.OwnServices(), model.ServiceKey(n.Status.ServiceCertificate))
	for _, key := range slices.Backward(oldestFirst) {
		first := firstChainName(n, key)
		number := newestChain(names, first)
		if number > 0 {
			return chainName(first, number)
		}
	}
	return ""
}

// newestChain returns the number of a service's newest continuous backup among names, or 0. first is the name of its first.
func newestChain(names []string, first string) (newest int) {
	if slices.Contains(names, first) {
		newest = 1
	}
	for _, name := range names {
		suffix, ours := strings.CutPrefix(name, first+"-")
		if number, err := strconv.ParseUint(suffix, 10, 16); ours && err == nil {
			newest = max(newest, int(number))
		}
	}
	return newest
}

func chainName(first string, number int) string {
	if number == 1 {
		return first
	}
	return fmt.Sprintf("%s-%d", first, number)
}

func firstChainName(n model.Network, key string) string {
	return fmt.Sprintf("%s-live-%.8s", strings.ToLower(n.ID.Name), key)
}

// continuousName returns the name for the first continuous backup that the present service begins.
func continuousName(n model.Network) (string, error) {
	key := model.ServiceKey(n.Status.ServiceCertificate)
	if key == "" {
		return "", errors.New("the service has no valid certificate yet")
	}
	return firstChainName(n, key), nil
}

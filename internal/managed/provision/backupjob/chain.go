package backupjob

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

// A sealed resume keeps the service's key, but may cut its ledger. The continuous backup then has entries that
// the service lacks. It stays as it is, and the service gets another one: NAME-2, NAME-3 and so on. It also gets
// another one if its backup is damaged.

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
func (r *Runner) continuousChain(ctx context.Context, n model.Network, st backup.Store) (string, error) {
	first, err := continuousName(n)
	if err != nil {
		return "", err
	}
	valid := st.String() + " " + first
	for _, node := range n.Status.Nodes {
		valid += fmt.Sprint(" ", node.NodeID, node.Role)
	}
	continuous := r.backupState(n.ID).continuous
	if continuous.chain.valid == valid {
		e, err := backup.Look(ctx, st, continuous.chain.name)
		if err == nil && e.Damage == "" {
			return e.Name, nil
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
	number := newestChain(names, first)
	name, next := chainName(first, number), chainName(first, number+1)
	e, err := backup.Look(ctx, st, name)
	if err == nil && e.Damage == "" {
		err = e.Manifest.ContinuesIn(ctx, st, src)
	}
	switch {
	case e.Damage != "" && e.Manifest != nil && r.within(e.Manifest.CreatedAt, backoff.Pause(number, scheduleEvery, replaceAfterMax)):
		return "", backup.ErrNothing
	case e.Damage != "":
		r.o.Log.WarnContext(ctx, "the continuous backup is damaged; beginning a new one", "network", n.ID.Name, "kept", name, "backup", next)
		name = next
	case e.Manifest == nil && errors.Is(err, backup.ErrNotFound): // Append begins it
	case errors.Is(err, backup.ErrArchived):
		r.o.Log.WarnContext(ctx, "the continuous backup is archived; beginning a new one", "network", n.ID.Name, "kept", name, "backup", next)
		name = next
	case errors.Is(err, backup.ErrCut):
		r.o.Log.WarnContext(ctx, "the ledger was cut; beginning a new continuous backup", "network", n.ID.Name, "kept", name, "backup", next)
		name = next
	case errors.Is(err, backup.ErrBehind) && !r.within(continuous.rotation.at, continuous.rotation.pause):
		r.rotateContinuous(ctx, n, commitPoint{}, false)
		return "", backup.ErrNothing // the next call compares the new file
	case err != nil:
		return "", err
	}
	r.changeState(n.ID, func(s *backupState) { s.continuous.chain = chain{name, valid} })
	return name, nil
}

// newestChain returns the number of a service's newest continuous backup among names. first is its continuousName.
func newestChain(names []string, first string) int {
	newest := 1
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

// continuousName returns the name of a service's first continuous backup. A recovered service gets a new
// backup, because the old one may have entries that the recovery dropped.
func continuousName(n model.Network) (string, error) {
	key := model.ServiceKey(n.Status.ServiceCertificate)
	if key == "" {
		return "", errors.New("the service has no valid certificate yet")
	}
	return strings.ToLower(n.ID.Name) + "-live-" + key[:8], nil
}

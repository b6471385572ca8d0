package backupjob

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

// A sealed resume keeps the service's key, but may cut its ledger. The continuous backup then has entries that
// the service lacks. It stays as it is, and the service gets another one: NAME-2, NAME-3 and so on.

// chain is the continuous backup that a network's nodes are known to continue.
type chain struct {
	name  string
	valid string // the store, the service and the nodes for which this is known
}

// liveChain returns the name of the continuous backup to extend. It compares it with the ledger only when the
// nodes have changed, as they do in each resume.
func (r *Runner) liveChain(ctx context.Context, n model.Network, st backup.Store) (string, error) {
	first, err := liveName(n)
	if err != nil {
		return "", err
	}
	valid := st.String() + " " + first
	for _, node := range n.Status.Nodes {
		valid += fmt.Sprint(" ", node.NodeID, node.Role)
	}
	state := r.backupState(n.ID)
	if state.chain.valid == valid {
		return state.chain.name, nil
	}
	src, err := r.Files(ctx, n)
	if err != nil {
		return "", err
	}
	name, next, err := newestChain(ctx, st, first)
	if err != nil {
		return "", err
	}
	m, err := backup.Read(ctx, st, name)
	if err == nil {
		err = m.ContinuesIn(ctx, st, src)
	} else if errors.Is(err, backup.ErrNotFound) {
		err = nil
	}
	switch {
	case errors.Is(err, backup.ErrCut):
		r.o.Log.WarnContext(ctx, "the ledger was cut; beginning a new continuous backup", "network", n.ID.Name, "kept", name, "backup", next)
		name = next
	case errors.Is(err, backup.ErrBehind) && time.Since(state.rotated) >= liveEvery:
		r.changeState(n.ID, func(s *backupState) { s.rotated = time.Now() })
		if err := r.rotate(ctx, n, false); err != nil {
			return "", err
		}
		return "", backup.ErrNothing // the next call compares the new file
	case err != nil:
		return "", err
	}
	r.changeState(n.ID, func(s *backupState) { s.chain, s.idleAt = chain{name, valid}, 0 })
	return name, nil
}

// newestChain returns the names of a service's newest continuous backup, and of the one after it.
func newestChain(ctx context.Context, st backup.Store, first string) (name, next string, err error) {
	names, err := st.Dirs(ctx)
	name, newest := first, uint64(1)
	for _, other := range names {
		suffix, ours := strings.CutPrefix(other, first+"-")
		if number, err := strconv.ParseUint(suffix, 10, 32); ours && err == nil && number > newest {
			name, newest = other, number
		}
	}
	return name, fmt.Sprintf("%s-%d", first, newest+1), err
}

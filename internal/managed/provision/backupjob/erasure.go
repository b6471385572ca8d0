package backupjob

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/node/nodewire/erasure"
)

// A search finds out how far a network's backups are erased, in its own store and in those that the server's
// configuration names. It reads all manifests and lists all files. So it waits until something has changed, or for a
// time that grows with the files.
const searchPausePerObject = 100 * time.Millisecond

// With these reasons of HistoryErased, neither the network's nodes nor the searched stores have the data.
const (
	reasonErased    = "Erased"
	reasonElsewhere = "Elsewhere"
)

// search is the result of the last search.
type search struct {
	service string    // the key of the network's service: a restore may bring transactions back
	began   time.Time // zero if the next one is due
	asked   string    // the stores, the names in them, and how far the nodes had erased
	again   time.Duration
	read    time.Time // when the manifests were last read

	found   backup.Remains
	failure string
	hiding  string // a store of the network that may keep deleted objects, and why
	// elsewhere has the other places that may have what the search has found erased.
	elsewhere    []string
	isFromAbroad bool // the network was restored from one that this server does not know
}

func (r *Runner) searchDue(n model.Network) bool {
	last, voted := r.backupState(n.ID).search, n.Status.Retention
	if voted == nil || voted.Erased == 0 {
		return false
	}
	isBehind := last.found.Holder == "" && last.failure == "" && uint64(last.found.Erased.SeqNo) < voted.Erased
	return isBehind || last.service != model.ServiceKey(n.Status.ServiceCertificate) || !r.within(last.began, surveyEvery)
}

// searchAgain makes the next search of all networks due.
func (r *Runner) searchAgain() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for key, state := range r.backups {
		state.search.began = time.Time{}
		state.search.asked = ""
		r.backups[key] = state
	}
}

// searchStores makes a search and records the result.
func (r *Runner) searchStores(ctx context.Context, n model.Network) {
	guarded, cancel := progress.Watch(ctx, surveyStalled)
	defer cancel()
	next := r.backupState(n.ID).search
	service := model.ServiceKey(n.Status.ServiceCertificate)
	if next.service != service {
		next = search{service: service}
	}
	next.began = r.o.Now()
	err := r.search(guarded, n, &next)
	next.failure = ""
	if err != nil {
		next.failure = cmp.Or(context.Cause(guarded), err).Error()
		next.asked = ""
	}
	r.changeState(n.ID, func(s *backupState) { s.search = next })
}

func (r *Runner) search(ctx context.Context, n model.Network, s *search) error {
	stores, err := r.searchedStores(n)
	if err != nil {
		return err
	}
	wanted := backup.Erased{SeqNo: synod.SeqNo(n.Status.Retention.Erased), Time: n.Status.Retention.ErasedTime}
	asked := fmt.Sprint(wanted)
	for _, st := range stores {
		names, err := namesOf(ctx, st, n.ID)
		if err != nil {
			return fmt.Errorf("%s: %w", st.address, err)
		}
		asked += fmt.Sprint(st.address, names)
	}
	if asked == s.asked && r.within(s.read, s.again) {
		return nil
	}
	lowest, objects := backup.Remains{Erased: wanted}, 0
	family, err := r.familyOf(ctx, n)
	if err != nil {
		return err
	}
	owner := family.owner()
	hiding := ""
	for _, st := range stores {
		found, err := backup.Erase(ctx, st.Store, owner, wanted)
		if err != nil {
			return fmt.Errorf("%s: %w", st.address, err)
		}
		objects += found.Objects
		if r.mayHide(ctx, n, st, found) {
			hiding = st.address + " may keep deleted backups: " + found.MayHide
		}
		if found.Erased.SeqNo < lowest.Erased.SeqNo {
			lowest = found
			lowest.Holder += " (" + st.address + ")"
		}
	}
	s.elsewhere, err = r.elsewhere(ctx, family, stores, uint64(lowest.Erased.SeqNo))
	if err != nil {
		return err
	}
	s.found = lowest
	s.hiding = hiding
	s.isFromAbroad = family.isFromAbroad()
	s.asked = asked
	s.read = s.began
	s.again = time.Duration(objects) * searchPausePerObject
	return nil
}

// searched is a network's part of a store.
type searched struct {
	backupstore.Store
	address string // without secrets
}

func (r *Runner) searchedStores(n model.Network) (stores []searched, err error) {
	var addresses []string
	for _, name := range slices.Sorted(maps.Keys(r.o.Stores.Named)) {
		addresses = append(addresses, "store:"+name)
	}
	if own := n.Desired.Backup.Target; own != "" && !slices.Contains(addresses, own) {
		addresses = append(addresses, own)
	}
	for _, address := range addresses {
		st, err := r.storeOf(n.ID, address)
		if err != nil {
			return nil, err
		}
		stores = append(stores, searched{st, model.Redact(address)})
	}
	return stores, nil
}

// mayHide reports whether a store may keep deleted backups of a network out of sight.
func (r *Runner) mayHide(ctx context.Context, n model.Network, st searched, found backup.Remains) bool {
	return found.MayHide != "" && (found.Objects > 0 || r.hasUsed(ctx, n, st))
}

// hasUsed reports whether a network has had backups in a store, as far as the server knows.
func (r *Runner) hasUsed(ctx context.Context, n model.Network, st searched) bool {
	made, err := r.madeBy(ctx, n, st.Store, st.address)
	return err != nil || len(made) > 0 || sameStore(st.address, n.Desired.Backup.Target)
}

// ReportErasure updates the condition HistoryErased of n. hasOldDisks says that disks are kept which no node prunes. Like
// Report, it sends no request.
func (r *Runner) ReportErasure(n *model.Network, hasOldDisks bool) {
	s := &n.Status
	if s.Retention == nil {
		s.Conditions = without(s.Conditions, model.ConditionHistoryErased)
		return
	}
	last := r.backupState(n.ID).search
	if last.service != model.ServiceKey(s.ServiceCertificate) {
		last = search{}
	}
	isLedger := n.Desired.Kind == model.KindLedger
	c := historyErased(erasure.SubjectOf(isLedger), *s.Retention, last, hasOldDisks)
	if isLedger && s.Retention.Erased > 0 {
		c.Message += " " + erasure.LedgerNote
	}
	s.Conditions = replaceCondition(slices.Clone(s.Conditions), c, r.o.Now())
}

// historyErased is True if no copy has what members have voted to erase.
func historyErased(what erasure.Subject, voted model.Retention, s search, hasOldDisks bool) model.Condition {
	says := func(status, reason string, sentences ...string) model.Condition {
		sentences = slices.DeleteFunc(append(sentences, voted.Obstacles), func(text string) bool { return text == "" })
		return model.Condition{Type: model.ConditionHistoryErased, Status: status, Reason: reason, Message: strings.Join(sentences, " ")}
	}
	nodes := backup.Erased{SeqNo: synod.SeqNo(voted.Erased), Time: voted.ErasedTime}
	onNoNode := what.Before(nodes.SeqNo, nodes.Time) + " are on no node"
	switch {
	case voted.Horizon == 0:
		return says("False", "NothingDue", "Members have voted for retention. Nothing is erased yet.")
	case voted.Silent:
		return says("Unknown", "NotChecked", what.All+" are not known to be gone.")
	case voted.Erased == 0:
		return says("False", "OnNodes")
	case hasOldDisks:
		return says("False", "OnKeptDisks", what.All+" may still be on disks that were kept after a restore, a recovery or a deletion. Nothing prunes these disks. They may also have the only copy of other transactions, so the erasure waits for your decision.")
	case s.failure != "":
		return says("Unknown", "CheckFailed", onNoNode+".", "The backups cannot be checked: "+s.failure+".")
	case s.read.IsZero():
		return says("Unknown", "NotChecked", onNoNode+".", "The backups are not checked yet.")
	case s.found.Erased.SeqNo == 0:
		return says("False", "InBackup", onNoNode+", but may still be in "+s.found.Holder+".")
	case s.hiding != "" && uint64(s.found.Erased.SeqNo) >= voted.Needed():
		return says("Unknown", "MayBeHidden", onNoNode+", but "+s.hiding+".")
	case s.hiding != "" && s.found.Holder != "":
		return says("False", "InBackup", onNoNode+", but may still be in "+s.found.Holder+".")
	case s.hiding != "":
		return says("False", "OnNodes")
	}
	all := s.found.Erased
	if nodes.SeqNo < all.SeqNo {
		all = nodes
	}
	sentences := []string{what.Before(all.SeqNo, all.Time) + " are on no node and in none of this network's backups on this server."}
	if len(s.elsewhere) > 0 {
		sentences = append(sentences, "They may still be in "+strings.Join(s.elsewhere, ", and in ")+".")
	}
	if s.found.Holder != "" {
		sentences = append(sentences, "Later ones may still be in "+s.found.Holder+".")
	}
	if s.isFromAbroad {
		sentences = append(sentences, "This server has no record of the network from which it was restored.")
	}
	switch {
	case uint64(all.SeqNo) >= voted.Needed() && len(s.elsewhere) > 0:
		return says("Unknown", reasonElsewhere, sentences...)
	case uint64(all.SeqNo) >= voted.Needed():
		return says("True", reasonErased, sentences...)
	case s.found.Holder != "":
		return says("False", "InBackup", sentences...)
	}
	return says("False", "OnNodes", sentences...)
}

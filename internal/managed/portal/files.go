package portal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"slices"
	"sync"

	"synod"
	"synod/internal/managed/azure"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/store/ledger"
)

// listsMax bounds the networks whose lists of ledger files are remembered.
const listsMax = 16

// ledgerFiles remembers the ledger files that pages have shown, so that further pages need no list
// from a node. Committed files never change.
type ledgerFiles struct {
	mu    sync.Mutex
	lists []ledgerList // guarded by mu, the last used one first
}

// ledgerList has the ledger files of one service, in order.
type ledgerList struct {
	service string // see serviceOf
	files   []nodefiles.File
	marks   map[string]*ledger.Marks // of the files that are not committed, by name; never changed
}

// serviceOf identifies the present service of a network. Another one may have other files with the same
// names, for example after a restore.
// So has the same one after its nodes have pruned.
func serviceOf(n model.Network) string {
	return fmt.Sprint(n.ID.Key(), " ", n.Status.ServiceCertificate, " ", n.Status.Retention.OrZero().Pruned)
}

// ledgerOf returns the ledger files of a network, in order. It returns a remembered list if this has a
// committed file that is wanted.
func (p *Portal) ledgerOf(ctx context.Context, n model.Network, wanted func(ledger.Name) bool) ([]nodefiles.File, error) {
	if known := p.ledgers.list(serviceOf(n)).files; slices.ContainsFunc(known, func(f nodefiles.File) bool {
		name, _ := ledger.ParseName(f.Name)
		return name.Committed && !name.Recovery && wanted(name)
	}) {
		return known, nil
	}
	if p.c.Ledger == nil {
		return nil, &problem{http.StatusNotFound, "NoLedger", "The managed service cannot read this network's ledger. Download it from a node."}
	}
	src, err := p.c.Ledger(ctx, n)
	if err != nil {
		return nil, err
	}
	files, err := src.Ledger(ctx, 1)
	if err != nil {
		return nil, unreadable(err)
	}
	p.ledgers.keepList(serviceOf(n), files)
	return files, nil
}

// unreadable returns the error for a page whose files no node has sent.
func unreadable(err error) error {
	if azure.ErrorOf(err) != nil || errors.Is(err, context.Canceled) {
		return err
	}
	return &problem{http.StatusBadGateway, "LedgerUnreadable", "Cannot read the ledger from the network's nodes: " + err.Error() + "."}
}

// entriesOf yields the last count entries of a ledger file before an entry, or before its end for 0.
func (p *Portal) entriesOf(ctx context.Context, n model.Network, f nodefiles.File, before synod.SeqNo, count int) iter.Seq2[ledger.Placed, error] {
	return f.Excerpt(ctx, ledger.Excerpt{Before: before, Count: count, Marks: p.ledgers.list(serviceOf(n)).marks[f.Name]})
}

func (l *ledgerFiles) list(service string) ledgerList {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, known := range l.lists {
		if known.service == service {
			return known
		}
	}
	return ledgerList{}
}

func (l *ledgerFiles) keepList(service string, files []nodefiles.File) {
	earlier := l.list(service)
	list := ledgerList{service, files, map[string]*ledger.Marks{}}
	for _, f := range files {
		if !chunkOf(f).Committed {
			list.marks[f.Name] = cmp.Or(earlier.marks[f.Name], &ledger.Marks{})
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	others := slices.DeleteFunc(l.lists, func(k ledgerList) bool { return k.service == service })
	l.lists = slices.Insert(others[:min(len(others), listsMax-1)], 0, list)
}

// has returns a function that reports whether a committed ledger file has an entry.
func has(seqno synod.SeqNo) func(ledger.Name) bool {
	return func(n ledger.Name) bool { return n.Start <= seqno && seqno <= n.End }
}

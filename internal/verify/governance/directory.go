package governance

import (
	"context"
	"fmt"

	"synod/internal/verify/ledgercheck"
)

// Directory checks the ledger in the directories, and the governance in its signed entries. An error means that
// the checker refuses the ledger. Faults of governance are in the findings. Each report is nil only if nothing
// could be read.
func Directory(ctx context.Context, checker ledgercheck.Checker, dirs ...string) (*ledgercheck.Report, *Report, error) {
	return Continue(ctx, checker, ledgercheck.Options{}, dirs...)
}

// Continue is Directory with options. Their checkpoint must be one that Continue has saved, and the report then also has
// what the earlier runs have found. With Save, a refused ledger has no report of governance.
func Continue(ctx context.Context, checker ledgercheck.Checker, o ledgercheck.Options, dirs ...string) (*ledgercheck.Report, *Report, error) {
	r, err := newReplay(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("governance replay: %w", err)
	}
	defer r.close()
	if o.From.HasEntries() {
		err = r.restore(o.From)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("the checkpoint is unusable: %w", err)
	}
	o.Visit = func(e ledgercheck.Entry) error {
		r.keptUpTo = e.KeptUpTo
		return r.add(e.Entry, e.RootAt)
	}
	o.VisitState = r.save
	integrity, err := checker(ctx, o, dirs...)
	if integrity == nil || (err != nil && o.Save != nil) {
		return integrity, nil, err
	}
	r.report.WhoCanRead = r.whoCanRead(err)
	return integrity, r.report, err
}

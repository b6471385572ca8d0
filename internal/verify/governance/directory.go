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
	r, err := newReplay(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("governance replay: %w", err)
	}
	defer r.close()
	visit := func(e ledgercheck.Entry) error { return r.add(e.Entry, e.RootAt) }
	integrity, err := checker(ctx, ledgercheck.Options{Visit: visit}, dirs...)
	if integrity == nil {
		return nil, nil, err
	}
	r.report.WhoCanRead = r.whoCanRead(err)
	return integrity, r.report, err
}

//go:build linux && !nonodes

package servercmd

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/managed/model"
)

func newServerAudit(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "audit", Short: "Show and check the audit log",
		Long: `Checks the hash chain of a managed service's audit log and shows the newest
entries. Whoever can write the database can also compute a new chain. So keep
the last hash elsewhere, and pass it to --kept-hash later: it proves that no
entry up to it was changed or removed. Without a hash, as in the first run, pass
--consistency-only. Exit code 3: the log was changed.`,
		Example: "  synod server audit --limit 20 --data managed --consistency-only", Args: command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	data := addServerData(env, c)
	limit := command.AddLimit(env, c, 50)
	command.AddConsistencyOnly(c)
	target := c.Flags().String("target", "", "only entries of this resource ID and the resources below it")
	var kept hashFlag
	c.Flags().Var(&kept, "kept-hash", "hash from an earlier run; verifies the entries up to it")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if kept == nil && !command.WantsConsistencyOnly(cmd) {
			return command.Usagef(cmd, "pass the last hash of an earlier run with --kept-hash, or --consistency-only: whoever can write the database can compute a consistent chain")
		}
		return withStore(cmd.Context(), *data, func(s *model.Store) error {
			log, err := readAudit(cmd.Context(), s, *target, limit(), kept)
			if errors.Is(err, model.ErrAuditBroken) {
				return command.Unverified(err)
			}
			if err != nil {
				return err
			}
			return log.print(p)
		})
	}
	return c
}

// hashFlag is the hash of an entry. The table shows it in hex, and JSON in base64.
type hashFlag []byte

func (f *hashFlag) Type() string { return "hash" }

func (f *hashFlag) String() string { return hex.EncodeToString(*f) }

func (f *hashFlag) Set(text string) error {
	hash, err := hex.DecodeString(text)
	if err != nil {
		hash, err = base64.StdEncoding.DecodeString(text)
	}
	if err != nil || len(hash) != sha256.Size {
		return errors.New("want the 64 hex digits that an earlier run has printed")
	}
	if *f != nil && !bytes.Equal(*f, hash) {
		return errors.New("only one hash can be checked: pass it once")
	}
	*f = hash
	return nil
}

// auditLog is a log whose chain is consistent.
type auditLog struct {
	shown []auditRow // newest first
	last  model.AuditEntry
	kept  model.AuditEntry // the entry with the kept hash; zero without one
}

type auditRow struct {
	model.AuditEntry
	Trusted *string `json:"trusted"` // the kept hash, if it covers the entry
}

// selectAudit returns the numbers of a target's newest entries. The store returns them in pages.
func selectAudit(ctx context.Context, s *model.Store, target string, limit uint) (map[int64]bool, error) {
	wanted := map[int64]bool{}
	filter := model.AuditFilter{Target: target}
	for {
		page, err := s.Audit(ctx, filter)
		if err != nil || len(page) == 0 {
			return wanted, err
		}
		for _, e := range page {
			wanted[e.Seq] = true
			// The store ignores a bound below 1, and a changed log can have such numbers.
			if uint(len(wanted)) == limit || e.Seq <= 1 {
				return wanted, nil
			}
			filter.Before = e.Seq
		}
	}
}

// readAudit checks the log, and returns a target's newest entries, as the check has read them. The limit 0 stands for all.
func readAudit(ctx context.Context, s *model.Store, target string, limit uint, kept hashFlag) (*auditLog, error) {
	wanted, err := selectAudit(ctx, s, target, limit)
	if err != nil {
		return nil, err
	}
	log := &auditLog{shown: []auditRow{}}
	_, err = s.CheckAudit(ctx, func(e model.AuditEntry) {
		log.last = e
		if bytes.Equal(e.Hash, kept) {
			log.kept = e
		}
		if wanted[e.Seq] {
			log.shown = append(log.shown, auditRow{AuditEntry: e})
		}
	})
	if err != nil {
		return nil, err
	}
	if kept != nil && log.kept.Seq == 0 {
		return nil, fmt.Errorf("%w, or is another server's: no entry has the hash %s. Compare server.db with a backup", model.ErrAuditBroken, kept.String())
	}
	for i, row := range log.shown {
		if row.Seq <= log.kept.Seq {
			log.shown[i].Trusted = new(kept.String())
		}
	}
	slices.Reverse(log.shown)
	return log, nil
}

func (l *auditLog) print(p *command.Printer) error {
	rows := [][]string{}
	for _, e := range l.shown {
		rows = append(rows, []string{fmt.Sprint(e.Seq), e.At.Format("2006-01-02 15:04:05"), e.Principal, e.Action, e.Target, e.Result})
	}
	if err := p.Table(l.shown, []string{"seq", "at", "principal", "action", "target", "result"}, rows); err != nil || p.WantsJSON() {
		return err
	}
	text := fmt.Sprintf("consistent: %d entries, the last has hash %x\n", l.last.Seq, l.last.Hash)
	if l.kept.Seq > 0 {
		text += fmt.Sprintf("verified up to entry %d, which has the kept hash %x\n", l.kept.Seq, l.kept.Hash)
	}
	if l.kept.Seq < l.last.Seq {
		text += fmt.Sprintf("It is not known whether the entries from %d on were rewritten. Keep the last hash elsewhere, and pass it to --kept-hash next time.\n", l.kept.Seq+1)
	}
	_, err := fmt.Fprint(p.Out, text)
	return err
}

package statuscmd

import (
	"context"
	"errors"
	"slices"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/todo"
	"synod/internal/store/tables"
)

// readUndone comes after the news, which may have a vote that adds something again.
func (s *survey) readUndone(ctx context.Context) error {
	if s.report.State != string(tables.ServiceOpen) {
		return nil
	}
	returned, unread := s.env.State().Returned(s.client)
	undone, err := s.env.State().Undone(ctx, s.client)
	s.known.Undone = append(returned, undone...)
	for _, r := range s.known.Undone {
		s.warn("%s", r)
	}
	return errors.Join(unread, err)
}

// readBans finds the member's bans that have failed, or that the service has undone. A recovery would wait for them.
func (s *survey) readBans() error {
	key, err := client.ServiceIDOf(s.client.ServiceCertificate())
	if err != nil {
		return err
	}
	seen, err := s.env.State().Seen(key)
	if err != nil || seen.Latest == nil {
		return err
	}
	bans := seen.Baseline.Contradicted(seen.Latest.Open)
	if len(bans) > 0 {
		warning := "the join policy admits what you know as banned: " + recovery.List(bans)
		s.warn("%s", warning)
		s.remedies = append(s.remedies, todo.Remedy{
			Warning: warning, Command: todo.LiftCommand(recovery.Names(bans)),
			Then: "You send no recovery share until members repeat the ban. Only if they have told you that they allow this, lift the ban",
		})
	}
	return nil
}

// checkUsersSeen fails if a node has withheld a change of a ledger's users, because the member's key was locked. This
// machine would not know a removal that a restore undoes.
func (s *survey) checkUsersSeen() error {
	key, err := client.ServiceIDOf(s.client.ServiceCertificate())
	if err != nil || !s.isLocked {
		return err
	}
	seen, _ := s.env.State().Baseline(key) // readUndone reports a damaged file
	if seen.Access == nil || seen.Access.Holders == nil || !seen.Access.Holders.Withheld {
		return nil
	}
	return errors.New("nodes show them only to a member's key. To unlock yours, run: synod status --as " + hint.Quote(s.report.You[0].Name))
}

// offer says that a proposal with one of some actions would end a warning.
func (s *survey) offer(warning, command string, actions ...string) {
	s.remedies = append(s.remedies, todo.Remedy{Warning: warning, Command: command, Actions: actions})
}

// otherWarnings returns those that no task says. The JSON has them all, because scripts look for them there.
func (r *report) otherWarnings() []string {
	return slices.DeleteFunc(slices.Clone(r.Warnings), func(warning string) bool {
		return slices.ContainsFunc(r.Waiting, func(t task) bool { return slices.Contains(t.covers, warning) })
	})
}

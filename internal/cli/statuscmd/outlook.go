package statuscmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"synod/client"
	"synod/internal/base/expiry"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/contexts"
	"synod/internal/cli/managedcmd"
	"synod/internal/consortium/margins"
	"synod/internal/consortium/todo"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/managed/model"
	"synod/internal/member/ask"
	"synod/internal/member/ending"
	"synod/internal/member/keeper"
	"synod/internal/node/nodewire"
)

// ends says when the certificates of the service, and of one of its nodes, expire.
type ends struct {
	Service time.Time `json:"service"`
	Node    time.Time `json:"node,omitzero"`
}

func (e *ends) String() string {
	text := "the service's certificate " + expiry.Phrase(e.Service, time.Now())
	if !e.Node.IsZero() {
		text += "; a node's certificate " + expiry.Phrase(e.Node, time.Now())
	}
	return text
}

func (s *survey) readExpiry(ctx context.Context, network *client.Network) error {
	service, err := identity.ParseCertPEM([]byte(network.ServiceCertificate))
	if err != nil {
		return err
	}
	s.report.Expiry = &ends{Service: service.NotAfter}
	saved := s.env.Context()
	for _, warning := range expiry.OfService(service, nil, time.Now()) {
		s.warn("%s", warning)
		if saved == nil || saved.Managed == nil { // else the server renews it
			s.offer(warning, "identity renew", "set_service_certificate_validity")
		}
	}
	var metrics nodewire.Metrics
	_, err = s.client.Get(ctx, "/node/metrics", &metrics)
	s.report.Expiry.Node = metrics.Synod.Certificates.NodeNotAfter
	s.tdx = metrics.Synod.TDX
	return err
}

// readEnding adds the warnings about users and token issuers.
func (s *survey) readEnding(ctx context.Context) error {
	var err error
	s.tokens, err = govwire.ReadTokens(ctx, s.client.Governance)
	if err != nil {
		return err
	}
	warnings, err := ending.ReadWith(ctx, s.client, s.tokens, time.Now())
	for _, warning := range warnings {
		s.warn("%s", warning.Text(time.Now()))
		s.report.ending = append(s.report.ending, warning.Reason)
	}
	return err
}

func (s *survey) readKeepers(ctx context.Context) (err error) {
	s.report.Keepers, err = keeper.Status(ctx, s.client)
	if err == nil && s.report.hasKeepers() && !s.report.Keepers.Enough {
		s.warn("too few keepers would act in a recovery: see synod keeper status")
	}
	return err
}

func (s *survey) readMargins(ctx context.Context) error {
	state, err := margins.Read(ctx, s.client.Governance)
	if err != nil {
		return err
	}
	s.rules = state.Rules
	s.report.onlyOperatorHoldsShare = state.OnlyOperatorHoldsShare()
	s.report.Margins = new(state.Report(nil))
	now := s.report.Margins.Now
	if now.Voters < now.Majority || now.Shares < 0 { // there is no margin to describe
		s.report.Margins.Lines[0] = fmt.Sprintf("Too few members are active. Voters: %d active, %d needed. Holders of recovery shares: %d active, %d needed.",
			now.Voters, now.Majority, now.Participants, now.Threshold)
	}
	s.report.Warnings = append(s.report.Warnings, s.report.Margins.Warnings...)
	thresholds := state.Thresholds()
	for _, warning := range s.report.Margins.Warnings {
		if thresholds[warning] > 0 {
			s.offerThreshold(warning, thresholds[warning], state.Threshold)
		}
	}
	return nil
}

func (s *survey) offerThreshold(warning string, fitting, present int) {
	r := todo.Remedy{Warning: warning, Actions: []string{"set_recovery_threshold"}}
	r.Command = fmt.Sprintf("proposal create --action set_recovery_threshold --arg recovery_threshold=%d --vote", fitting)
	if fitting > present && !s.rules.RaisesThreshold {
		r.Then = "Afterwards, also pass trigger_ledger_rekey, or the earlier shares open new data too."
	}
	s.remedies = append(s.remedies, r)
}

// readReaders says who can read the data. A higher threshold protects nothing until members replace the ledger secret.
func (s *survey) readReaders(ctx context.Context) {
	answer := ask.QuickWith(ctx, s.client)
	s.report.Readers = answer.Summary()
	if answer.LowerThresholdStillOpens() {
		const warning = "members have raised the recovery threshold, but the earlier shares still open new data until members replace the ledger secret"
		s.warn(warning)
		s.offer(warning, "proposal create --action trigger_ledger_rekey --vote", "trigger_ledger_rekey")
	}
}

// askServer adds what only the managed server knows. Its word can make the verdict worse, but never better.
func (s *survey) askServer(ctx context.Context, saved *contexts.Context) error {
	ctx, cancel := command.WithTimeout(ctx, s.conn.Timeout/3)
	defer cancel()
	reported, err := managedcmd.AskServer(ctx, s.env, saved)
	if command.Unreachable(err) && s.report.Health == unreachable {
		s.warn("the managed server does not respond either. The server forwards the network's address, so the nodes may still run: start synod server, or ask its operator")
	}
	if err != nil {
		return fmt.Errorf("ask the managed server: %w", err)
	}
	if reported.Reboot != nil {
		s.report.Reboot = fmt.Sprintf("the server says that after a reboot, %.300s", reported.Reboot.Message)
	}
	s.report.Backups = &backups{}
	if reported.LastBackup != nil {
		s.report.Backups.Last = reported.LastBackup.At
	}
	for _, c := range reported.Conditions {
		text := fmt.Sprintf("the server says: %.300s", cmp.Or(c.Message, c.Reason, c.Type))
		isProblem := c.Severity == model.SeverityWarning || c.Severity == model.SeverityError
		if isProblem && !s.report.saysAlready(c) {
			s.warn("%s", text)
		}
		if c.Type == model.ConditionBackupRecent && c.Status == "Unknown" {
			s.note("backups", errors.New(text))
		}
		if c.Type == model.ConditionBackupOffServer {
			s.report.Waiting = append(s.report.Waiting, task{
				Kind: kindBackups, Text: text + ". Choose a store on another machine", Command: "synod backup schedule " + hint.Quote(reported.Name) + " --to STORE",
			})
		}
		short := c.Reason == model.ReasonDiskFull || c.Reason == model.ReasonPartsPaused
		if short && s.report.Health == healthy {
			s.report.Health, s.report.Reason = degraded, text
		}
	}
	return nil
}

// backups is the managed server's word.
type backups struct {
	Last time.Time `json:"last,omitzero"`
}

// kindBackups is the kind of the one task that needs a role on the server, and no member's key.
const kindBackups todo.Kind = "backups"

func (b *backups) String() string {
	if b.Last.IsZero() {
		return "the server says that there is no backup; synod backup create makes one"
	}
	return "the server says that the last backup is from " + b.Last.UTC().Format("2006-01-02 15:04 MST")
}

package recoverycmd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/printable"
	"synod/internal/cli/command"
	"synod/internal/consortium/signing"
	"synod/internal/consortium/todo"
	"synod/internal/member/candidate"
	"synod/internal/node/nodewire"
)

func newRecoveryStatus(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "status",
		Short: "Show the progress of a recovery, and for whom it waits",
		Long: `Shows what a recovery has reached, which members have not acted, and the next
step. The old certificate and a trust file refuse the new key until the recovery
is over. With them, the command still shows what the node says, and then fails.`,
		Example: "  synod recovery status --url https://127.0.0.1:8000 --service-cert service_cert.pem",
		Args:    command.Args(cobra.NoArgs),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	n.ShowsWaiting = true
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if n.ServiceCert != "" && !cmd.Flags().Changed("policy") {
			n.Policy = "" // the trust file of SYNOD_POLICY refuses a service until its recovery is over
		}
		ctx, cl, done, err := n.Dial(cmd.Context())
		if err == nil {
			defer done()
			err = printStatus(ctx, env, cl, p, false)
		}
		if errors.As(err, new(*command.UnverifiedError)) || errors.As(err, new(*tls.CertificateVerificationError)) {
			printUnverified(cmd.Context(), n, p)
		}
		return err
	}
	return c
}

// printUnverified is for a key that the user's files refuse. That refusal is the command's error, whatever happens here.
func printUnverified(ctx context.Context, n *command.Conn, p *command.Printer) {
	ctx, cancel := ctxtime.WithTimeout(ctx, n.Timeout)
	defer cancel()
	cl, err := candidate.Reach(ctx, n.URL)
	if err == nil {
		defer cl.Close()
		_ = printStatus(ctx, n.Env(), cl, p, true)
	}
}

// status is the result of synod recovery status.
type status struct {
	*client.Recovery
	Sealing    *client.Sealing    `json:"sealing"`
	Next       string             `json:"next"`
	Succession *signing.Progress  `json:"succession,omitempty"`
	Waiting    *candidate.Waiting `json:"waiting,omitempty"`
	Unverified bool               `json:"unverified,omitempty"`
}

// printStatus prints an unverified status only if it waits for members, so that no script takes an impostor for the open service.
func printStatus(ctx context.Context, env *command.Env, cl *client.Client, p *command.Printer, unverified bool) error {
	sealing, err := cl.Sealing(ctx)
	if err != nil {
		return err
	}
	r, err := cl.Recovery(ctx)
	if synod.HasStatus(err, http.StatusNotFound) && !unverified {
		return p.Line(map[string]any{"recovered": false, "sealing": sealing}, "This service has never been recovered. Nothing to do.\n%s", sealingText(sealing))
	}
	if err != nil {
		return err
	}
	s := status{Recovery: r, Sealing: sealing, Next: nextStep(r), Succession: successionOf(ctx, env, cl), Unverified: unverified}
	s.Waiting, _ = candidate.WaitsFor(ctx, cl, r) // an interface may serve /node alone
	longer, _ := LongerOffer(ctx, cl, r)
	advice := ""
	if longer != nil {
		s.Next = printable.OneLine(fmt.Sprintf("the seat %.32q offers a longer ledger at %s. Before you approve one, compare them with synod %s", longer.Seat, longer.URL, todo.CompareOffers))
		advice = "\nnext: " + s.Next
	}
	if unverified {
		if s.Waiting == nil {
			return nil
		}
		return p.Line(s, "unverified, as the node says: %s%s", s.Waiting, advice)
	}
	lines := progress(r)
	if r.NodeState == "ReadingPrivateLedger" {
		var state nodewire.NodeState
		_, err = cl.Get(ctx, "/node/state", &state)
		if err != nil {
			return err
		}
		if state.Progress != "" {
			lines = append(lines, printable.Escape(state.Progress))
		}
	}
	if s.Succession != nil {
		lines = append(lines, SuccessionLine(s.Succession))
		if s.Succession.Signed < s.Succession.Needed && !s.Succession.Copy {
			s.Waiting = unsigned(s.Succession.Missing)
		}
	}
	if s.Waiting != nil {
		lines = append(lines, s.Waiting.String())
	}
	return p.Line(s, "%s\n%s\n%s\nnext: %s", strings.Join(lines, "\n"), dropped(r), sealingText(sealing), s.Next)
}

// LongerOffer returns the longest offer of the seats if it is longer than that of a node which waits for members,
// and otherwise nil.
func LongerOffer(ctx context.Context, cl *client.Client, r *client.Recovery) (*todo.Offer, error) {
	if !candidate.NeedsVotes(r) && !candidate.NeedsShares(r) {
		return nil, nil
	}
	survey, err := newOfferSurvey(ctx, cl)
	if err != nil || survey == nil {
		return nil, err
	}
	for _, row := range survey.rows(ctx) {
		if row.Longest && row.ledger.Compare(survey.ledger) > 0 {
			return &todo.Offer{Seat: row.Seat, URL: row.URL}, nil
		}
	}
	return nil, nil
}

// sealingText says whether the service can come back without shares.
func sealingText(s *client.Sealing) string {
	switch {
	case !s.Allowed:
		return "sealed resume: not allowed by members; a recovery requires recovery shares"
	case s.Directory == "":
		return "sealed resume: allowed, but this node has no directory for sealed secrets (output_files.sealed_ledger_secret_location)"
	case s.Error != "":
		return "sealed resume: allowed, but this node cannot seal secrets: " + s.Error
	case s.At.IsZero():
		return "sealed resume: allowed; this node has no sealed secrets yet"
	}
	return fmt.Sprintf("sealed resume: allowed; this node has sealed secrets in %s (key: %s)", s.Directory, s.Key)
}

// progress is what has been reached.
func progress(r *client.Recovery) []string {
	lines := []string{fmt.Sprintf("service: %s, %s so far; this node: %s", r.Status, command.Counted(r.Count, "recovery"), r.NodeState)}
	if r.Resumed {
		lines = append(lines, "resumed from the sealed secrets of a node, with the same identity and without recovery shares")
	}
	if r.Status == "WaitingForRecoveryShares" {
		sent := 0
		for _, has := range r.Members {
			if has {
				sent++
			}
		}
		lines = append(lines, fmt.Sprintf("shares: %d of %d needed", sent, r.Threshold))
	}
	if r.Target > 0 {
		lines = append(lines, fmt.Sprintf("private ledger: read up to %d of %d", r.Read, r.Target))
	}
	return lines
}

// dropped is what the recovery could not keep.
func dropped(r *client.Recovery) string {
	if r.DroppedTo <= r.After.SeqNo {
		return fmt.Sprintf("recovered after: %s; the chosen ledger was read to its end", r.After)
	}
	return fmt.Sprintf("recovered after: %s; dropped entries: %d to %d, not covered by a signature (readable up to %d)",
		r.After, r.After.SeqNo+1, r.DroppedTo, max(r.ReadableTo, r.After.SeqNo))
}

// nextStep is what somebody has to do now.
func nextStep(r *client.Recovery) string {
	err := candidate.CheckShares(r)
	if err != nil {
		return err.Error()
	}
	switch {
	case r.Status == "Recovering" && r.Until != nil:
		return fmt.Sprintf("start the other nodes (command.type Join); %d of %d are missing. The service opens automatically when they have joined, or without them at %s",
			r.WaitsFor, r.Nodes, r.Until.Format(time.RFC3339))
	case r.Status == "Recovering":
		return "start the other nodes (command.type Join); then each member runs synod recovery approve"
	case r.Status == "WaitingForRecoveryShares" && r.NodeState == "PartOfPublicNetwork":
		var waiting []string
		for _, id := range slices.Sorted(maps.Keys(r.Members)) {
			if !r.Members[id] {
				waiting = append(waiting, string(id))
			}
		}
		return "members submit their shares with synod recovery approve; missing: " + strings.Join(waiting, " ")
	case r.Status == "WaitingForRecoveryShares":
		return "wait: the nodes read the private ledger, then the service opens automatically"
	case r.NodeState != "PartOfNetwork":
		return "wait: the service is open; this node still reads the private ledger"
	}
	return "nothing: the service is open"
}

package govcmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/words"
	"synod/internal/cli/command"
	"synod/internal/member/propdiff"
	"synod/internal/member/signedtime"
	"synod/internal/node/nodewire"
)

// retentionArgument turns period=30d and before=DATE into the numbers that set_retention takes. It leaves all others as they are.
func retentionArgument(c *cobra.Command, action, name, value string) (string, string, error) {
	if action != propdiff.RetentionAction {
		return name, value, nil
	}
	switch name {
	case "period":
		seconds, err := parsePeriod(value)
		if err != nil {
			return "", "", command.Usagef(c, "--arg period: %w", err)
		}
		return "period_seconds", strconv.FormatInt(seconds, 10), nil
	case "before":
		seqno, err := transactionBefore(c, value)
		return "up_to", seqno, err
	}
	return name, value, nil
}

// keepPeriod adds the period in force to the arguments of a single deletion. The action replaces the whole retention,
// so members who vote to delete more would otherwise stop all later deletions.
func keepPeriod(c *cobra.Command, action string, values map[string]any) error {
	const period = "period_seconds"
	_, hasPeriod := values[period]
	if action != propdiff.RetentionAction || values["up_to"] == nil || hasPeriod {
		return nil
	}
	if !command.ConnOf(c).Given() {
		return command.Usagef(c, "--arg up_to: only the service knows whether a period is in force: name the service, or pass --arg period too")
	}
	add := func(ctx context.Context, _ *cobra.Command, cl *client.Client, _ string) (string, error) {
		var state nodewire.NodeState
		_, err := cl.Get(ctx, "/node/state", &state)
		if err != nil {
			return "", hint.Add(fmt.Errorf("read the period of retention: %w", err), "pass --arg period too, or --arg period_seconds=null for none")
		}
		if state.Retention != nil && state.Retention.PeriodSeconds > 0 {
			values[period] = state.Retention.PeriodSeconds
			c.PrintErrf("The proposal keeps the present period of %s. To end it, pass --arg period_seconds=null.\n", words.Period(state.Retention.PeriodSeconds))
		}
		return "", nil
	}
	_, err := command.Lookup(c, add, period)
	return err
}

// parsePeriod returns seconds. It has no unit m, with which somebody who means months would keep only minutes.
func parsePeriod(text string) (int64, error) {
	const hour, day = 60 * 60, 24 * 60 * 60
	end := max(len(text)-1, 0)
	count, err := strconv.ParseInt(text[:end], 10, 32)
	if err == nil && count > 0 {
		switch text[end:] {
		case "s":
			return count, nil
		case "h":
			return count * hour, nil
		case "d":
			return count * day, nil
		case "y":
			return words.Years(count), nil
		}
	}
	return 0, fmt.Errorf("%.40q is not a period: use a whole number of years, days, hours or seconds, such as 7y, 30d, 12h or 90s", text)
}

// transactionBefore returns the seqno of the last signature before a date.
func transactionBefore(c *cobra.Command, date string) (string, error) {
	limit, err := command.ParseTime(date)
	switch {
	case err != nil:
		return "", command.Usagef(c, "--arg before: %w", err)
	case limit.After(time.Now()):
		return "", command.Usagef(c, "--arg before: %s is in the future: use an earlier time, or a period", words.Instant(limit))
	case !command.ConnOf(c).Given():
		return "", command.Usagef(c, "--arg before: only the service knows the transaction of a date: name the service, or pass --arg up_to=SEQNO")
	}
	find := func(ctx context.Context, _ *cobra.Command, cl *client.Client, _ string) (string, error) {
		ledger, err := signedtime.Open(ctx, cl)
		if err != nil {
			return "", err
		}
		signed, err := ledger.LastBefore(ctx, limit)
		if err != nil {
			return "", hint.Add(fmt.Errorf("find the last transaction before %s: %w", words.Instant(limit), err),
				"ask a node that has the whole ledger, or pass --arg up_to=SEQNO")
		}
		if signed.SeqNo == 0 {
			return "", errors.New("nothing was proposed, because the service has no transaction that was signed before " + words.Instant(limit))
		}
		return strconv.FormatUint(uint64(signed.SeqNo), 10), nil
	}
	return command.Lookup(c, find, date)
}

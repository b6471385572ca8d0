package recoverycmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/base/printable"
	"synod/internal/cli/command"
	"synod/internal/member/seats"
	"synod/internal/store/tables"
)

// waitsForOffers ends a round in which too few hosts have offered their ledgers.
type waitsForOffers struct{ seats []string }

func (e waitsForOffers) Error() string {
	return printable.OneLine("waiting for hosts: more than half of the seats must offer their ledgers, because this ledger may lack committed transactions. " +
		"Ledgers are missing from " + strings.Join(e.seats, ", ") + ". If a host is gone for good, pass --without-seat NAME")
}
func (waitsForOffers) Unwrap() error { return command.ErrUndecided }
func (waitsForOffers) Hint() string {
	return "see synod recovery offers. If your saved state lacks a host, pass each host's certificate with --host"
}

// checkOffers keeps the members from approving a ledger that lacks commits which another host has. It follows the
// keepers' rule, but cannot know which seats had voters.
func (a *approveCommand) checkOffers(ctx context.Context, approvers []*approver) error {
	hosts := slices.Clone(a.hosts)
	approves := false
	for _, m := range approvers {
		hosts = append(hosts, m.Operators...)
		approves = approves || m.Approval != nil
	}
	if !approves || a.attempt.isCopy {
		return nil
	}
	survey, err := newOfferSurvey(ctx, a.client)
	if err != nil || survey == nil {
		return err
	}
	survey.seats, err = a.countedSeats(survey.seats, hosts)
	if err != nil || len(survey.seats) == 0 {
		return err
	}
	network, err := a.client.Network(ctx)
	if err != nil {
		return err
	}
	needsVotes := network.ServiceStatus == string(tables.ServiceRecovering)
	rows := survey.rows(ctx)
	offered := map[string]seats.Ledger{}
	for _, row := range rows {
		switch {
		case row.isOffer():
			offered[row.Seat] = row.ledger
		case row.Status == sameRecovery && !needsVotes: // its host has given its own offer up
			offered[row.Seat] = survey.ledger
		}
	}
	complete, missing := survey.ledger.Covers(survey.seats, offered)
	longest := slices.MaxFunc(rows, seatOffer.compare)
	isShorter := longest.isOffer() && longest.ledger.Compare(survey.ledger) > 0
	switch {
	case isShorter && (needsVotes || !complete):
		a.showOffers(rows)
		err = fmt.Errorf("this ledger ends at %s, and the seat %.32q offers a longer one at %s, which ends at %s", survey.ledger.Last, longest.Seat, longest.URL, longest.Last)
		return hint.Add(command.Unverified(err), fmt.Sprintf("repeat the command with --url %s. If the command refuses that recovery, you can give up the transactions that only that host has with --without-seat %s",
			hint.Quote(longest.URL), hint.Quote(printable.OneLine(longest.Seat))))
	case needsVotes && !complete:
		return waitsForOffers{missing}
	}
	a.showOffers(rows)
	return nil
}

// countedSeats returns the seats whose offers the member demands. The node lists them, so it could invent hosts,
// or leave some out. Only a host that the member knows can make an offer, and each of them counts.
func (a *approveCommand) countedSeats(listed []seats.Seat, hosts []string) ([]seats.Seat, error) {
	all := slices.Clone(listed)
	for i, s := range all {
		if !slices.Contains(hosts, s.HostKey) {
			all[i].HostKey = ""
		}
	}
	for _, host := range hosts {
		if !slices.ContainsFunc(all, func(s seats.Seat) bool { return s.HostKey == host }) {
			all = append(all, seats.Seat{Name: "host-" + command.ShortID(host), HostKey: host})
		}
	}
	names := map[string]bool{}
	for _, s := range all {
		if names[s.Name] {
			return nil, command.Unverified(fmt.Errorf("the node lists the seat %.32q twice", s.Name))
		}
		names[s.Name] = true
	}
	for _, name := range a.withoutSeats {
		if !names[name] {
			return nil, hint.Add(fmt.Errorf("--without-seat is %q, and the service has no such seat", name), "synod recovery offers lists the seats")
		}
	}
	return slices.DeleteFunc(all, func(s seats.Seat) bool { return slices.Contains(a.withoutSeats, s.Name) }), nil
}

func (a *approveCommand) showOffers(rows []seatOffer) {
	a.say("the ledgers that the seats offer:")
	for _, row := range rows {
		a.say("  %s", strings.Join(row.cells(), "  "))
	}
}

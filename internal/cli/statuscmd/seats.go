package statuscmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"synod"
	"synod/internal/cli/command"
	"synod/internal/member/seats"
)

// seating is the part of the report for a service with seats.
type seating struct {
	List     []seats.Standing `json:"list"`
	Seatless []synod.NodeID   `json:"voters_without_seat"`
	Stop     verdict          `json:"one_party_can_stop"`
	// HostsCanRead is nil if it is not known.
	HostsCanRead *bool `json:"hosts_can_read_data"`
}

// readSeats comes after the health and the margins, on which its verdict rests.
func (s *survey) readSeats(ctx context.Context) error {
	if !s.rules.HasSeats {
		return nil
	}
	ctx, cancel := command.WithTimeout(ctx, s.conn.Timeout/4)
	defer cancel()
	r := &s.report
	all, err := seats.List(ctx, s.client)
	if err != nil {
		r.doubtHealth("its seats could not be read")
	}
	if len(all) == 0 {
		return err
	}
	r.Seats = &seating{}
	reads, readsErr := seats.HostsCanRead(ctx, s.client)
	if readsErr == nil {
		r.Seats.HostsCanRead = &reads
	}
	view, err := s.observeSeats(ctx, all)
	r.Seats.List = view.Standings()
	r.Seats.Seatless = append([]synod.NodeID{}, view.Seatless()...)
	r.Seats.Stop = judge(view, r.Margins.Now, s.rules.Voting)
	switch {
	case err != nil:
		r.doubtHealth("the state of its seats is not known")
	case r.Health == healthy && slices.ContainsFunc(r.Seats.List, func(s seats.Standing) bool { return s.State != seats.Voting }):
		r.Health, r.Reason = degraded, "the service is open and takes writes, but not all seats have a voting node"
	}
	return cmp.Or(err, readsErr)
}

// observeSeats returns a view with nothing but the seats unless the primary's word can be had, and is current.
func (s *survey) observeSeats(ctx context.Context, all []seats.Seat) (*seats.View, error) {
	nodes := s.report.Nodes
	if nodes == nil || nodes.Responding == nil { // the report says why
		return &seats.View{Seats: all}, nil
	}
	view, err := seats.Observe(ctx, s.client)
	if err != nil {
		return &seats.View{Seats: all}, err
	}
	for _, id := range nodes.Silent { // a closed connection shows sooner than a missing response
		delete(view.Heard, synod.NodeID(id))
	}
	return view, nil
}

func (r *report) doubtHealth(why string) {
	if r.Health == healthy {
		r.Health, r.Reason = unknown, "the service is open and takes writes, but "+why
	}
}

func (s *seating) describe(add func(label, text string)) {
	for _, seat := range s.List {
		text := fmt.Sprintf("%s: %s, host %s", seat.Name, seat.State, command.ShortID(string(seat.HostID)))
		if seat.HostKey == "" {
			text += " (no longer a member)"
		}
		if seat.NodeStatus != "" {
			text += ", node " + command.ShortID(string(seat.NodeID))
		}
		add("seat", text+command.Prefixed(", at ", fmt.Sprintf("%.100s", seat.Address)))
	}
	for _, id := range s.Seatless {
		add("no seat", "node "+command.ShortID(string(id))+" votes, and it is not known who runs it")
	}
	add("parties", s.Stop.headline()+" "+strings.Join(s.Stop.Reasons, " "))
	add("", s.Stop.Limits)
	switch {
	case s.HostsCanRead == nil:
	case *s.HostsCanRead:
		add("data", "Each host can read all data, because the service has or allows virtual nodes.")
	default:
		add("data", "The service neither has nor allows virtual nodes. synod identity audit checks who can read its data, or once could.")
	}
}

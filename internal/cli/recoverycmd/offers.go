package recoverycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/printable"
	"synod/internal/cli/command"
	"synod/internal/member/candidate"
	"synod/internal/member/seats"
)

const (
	// offerTimeout is the wait for one host. A machine without power does not even refuse a connection.
	offerTimeout = 10 * time.Second
	// seatsMax bounds the addresses that a node can make the command ask. The constitution allows fewer.
	seatsMax = 64
)

// What a seat's row says, if not the status of its recovery.
const (
	noResponse   = "no response"
	noOffer      = "no offer"
	onlyBackup   = "offers a backup"
	sameRecovery = "in the same recovery"
	otherService = "of another service"
)

// seatOffer is a row of synod recovery offers.
type seatOffer struct {
	Seat   string `json:"seat"`
	URL    string `json:"url,omitempty"`
	Status string `json:"status"`
	// The rest is only set for an offer. Earlier says that the host has missed a recovery.
	Key     string     `json:"key,omitempty"`
	Last    synod.TxID `json:"last,omitzero"`
	Earlier bool       `json:"earlier_key,omitempty"`
	Longest bool       `json:"longest,omitempty"`

	ledger  seats.Ledger
	winsTie bool
}

// offerSurvey compares the offers of the hosts with one recovery.
type offerSurvey struct {
	client *client.Client // of that recovery
	key    string
	seats  []seats.Seat

	lost    string
	earlier []string
	ledger  seats.Ledger // of that recovery
}

// newOfferSurvey returns nil for a service without seats, and for one that was never recovered.
func newOfferSurvey(ctx context.Context, cl *client.Client) (*offerSurvey, error) {
	all, err := seats.List(ctx, cl)
	if err != nil || len(all) == 0 {
		return nil, err
	}
	if len(all) > seatsMax {
		return nil, fmt.Errorf("the node lists %d seats, want at most %d", len(all), seatsMax)
	}
	key, history, err := seats.HistoryAt(ctx, cl)
	if err != nil || len(history) == 0 {
		return nil, err
	}
	s := &offerSurvey{client: cl, key: key, seats: all}
	s.lost, s.earlier = history.Keys()
	s.ledger, _ = history.Ledger(s.lost, s.earlier)
	return s, nil
}

// rows asks all hosts at once, and returns a row for each seat.
func (s *offerSurvey) rows(ctx context.Context) []seatOffer {
	ctx, cancel := context.WithTimeout(ctx, offerTimeout)
	defer cancel()
	rows := make([]seatOffer, len(s.seats))
	own := s.offerAt(ctx, s.client) // its host may not have filled its seat yet
	var asking sync.WaitGroup
	for i, seat := range s.seats {
		// Goroutine: ends with ctx.
		asking.Go(func() {
			rows[i] = own
			if own.Seat != seat.Name {
				rows[i] = s.rowOf(ctx, seat)
			}
		})
	}
	asking.Wait()
	markLongest(rows)
	return rows
}

// markLongest also marks which of several equal offers the keepers take: that with the lowest key. A member who
// approved another one would split the votes.
func markLongest(rows []seatOffer) {
	longest := slices.MaxFunc(rows, seatOffer.compare)
	var equal []*seatOffer
	for i := range rows {
		rows[i].Longest = rows[i].isOffer() && rows[i].compare(longest) == 0
		if rows[i].Longest {
			equal = append(equal, &rows[i])
		}
	}
	if len(equal) > 1 {
		slices.MinFunc(equal, func(a, b *seatOffer) int { return cmp.Compare(a.Key, b.Key) }).winsTie = true
	}
}

func (s *offerSurvey) rowOf(ctx context.Context, seat seats.Seat) seatOffer {
	row := seatOffer{Seat: seat.Name, URL: seat.URL(), Status: noResponse}
	if row.URL == "" {
		row.Status = "no address"
		return row
	}
	cl, err := candidate.Reach(ctx, row.URL)
	if err != nil {
		return row
	}
	defer cl.Close()
	found := s.offerAt(ctx, cl)
	switch {
	case found.Seat == seat.Name:
		return found
	case found.Key == s.key:
		row.Status = sameRecovery
	case found.isOffer():
		row.Status = noOffer
	default:
		row.Status = found.Status
	}
	return row
}

func (s *offerSurvey) offerAt(ctx context.Context, cl *client.Client) seatOffer {
	offer, err := seats.OfferAt(ctx, cl, s.seats)
	if errors.Is(err, seats.ErrNoOffer) {
		return seatOffer{Status: noOffer}
	}
	if err != nil {
		return seatOffer{Status: noResponse}
	}
	if offer.IsBackup && offer.Key != s.key { // it does not show that no commit is missing
		return seatOffer{Status: onlyBackup}
	}
	ledger, ok := offer.History.Ledger(s.lost, s.earlier)
	if !ok {
		return seatOffer{Status: otherService}
	}
	row := seatOffer{Seat: offer.Seat, URL: offer.URL, Key: offer.Key, Last: ledger.Last, Earlier: ledger.Key == seats.EarlierKey, ledger: ledger}
	row.Status = "offered"
	network, err := cl.Network(ctx)
	if err == nil {
		row.Status = fmt.Sprintf("%.40s", network.ServiceStatus)
	}
	return row
}

func (o seatOffer) isOffer() bool { return o.Key != "" }

// compare is positive if o is the longer offer. Any offer is longer than none.
func (o seatOffer) compare(other seatOffer) int {
	if o.isOffer() != other.isOffer() {
		return cmp.Compare(o.Key, other.Key)
	}
	return o.ledger.Compare(other.ledger)
}

func (o seatOffer) cells() []string {
	last, status := "-", o.Status
	if o.isOffer() {
		last = o.Last.String()
	}
	if o.Earlier {
		status += ", of an earlier key"
	}
	if o.Longest {
		status += ", longest"
	}
	if o.winsTie {
		status += ", keepers' choice"
	}
	return []string{printable.OneLine(fmt.Sprintf("%.32s", o.Seat)), printable.OneLine(cmp.Or(o.URL, "-")), last, printable.OneLine(status)}
}

func newRecoveryOffers(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "offers",
		Short: "Show the ledgers that the hosts of seats offer",
		Long: `After a service with seats has lost its quorum, each host offers its ledger on a
recovering node. Pass any of these nodes with --url. The command asks it for the
seats, and each seat's address for its offer. It needs no key, and verifies
nothing: synod recovery approve does, at the address of the longest offer.`,
		Example: "  synod recovery offers --url https://127.0.0.1:8000",
		Args:    command.Args(cobra.NoArgs),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, cancel := command.WithTimeout(cmd.Context(), n.Timeout)
		defer cancel()
		cl, err := candidate.Reach(ctx, n.URL)
		if err != nil {
			return err
		}
		defer cl.Close()
		survey, err := newOfferSurvey(ctx, cl)
		if err != nil {
			return err
		}
		if survey == nil {
			return hint.Add(fmt.Errorf("the node at %s has not recovered a service with seats", n.URL), "pass the --url of a host that offers its ledger, or run synod recovery status")
		}
		rows := survey.rows(ctx)
		var cells [][]string
		for _, row := range rows {
			cells = append(cells, row.cells())
		}
		return p.Table(map[string]any{"unverified_offers": rows}, []string{"SEAT", "ADDRESS", "LAST", "STATUS (UNVERIFIED)"}, cells)
	}
	return c
}

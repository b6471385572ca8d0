package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"
)

// fewRows is the size of the register with which the large one is compared.
const fewRows = 1000

// measureData reads a small and a large register in turn. A page, and the sums, must not depend on the size.
func (s *Suite) measureData(ctx context.Context) error {
	s.printf("\nsynod:db with %d and %d rows, and %d writes a second:\n", fewRows, s.manyRows(), registerWrites)
	defer s.table()()
	return s.withRegister(ctx, 1, fewRows, func(small *Service) error {
		return s.withRegister(ctx, 1, s.manyRows(), func(large *Service) error { return s.compareSizes(ctx, small, large) })
	})
}

func (s *Suite) compareSizes(ctx context.Context, small, large *Service) error {
	for _, c := range []struct {
		name    string
		request func(c, i int) []byte
		check   func(c, i int, a reply) error
	}{
		{"page of 50 rows, forward", pages("forward"), hasItems(50, `"seller":`)},
		{"page of 50 rows, reverse", pages("reverse"), hasItems(50, `"seller":`)},
		{"24 monthly sums", monthlySums, hasItems(24, `"sum":`)},
	} {
		reads := Load{Connections: 1, Distinct: 2000, Request: c.request, check: c.check}
		results, err := inTurn([]turn{
			func() (Result, error) { return s.besideWrites(ctx, reads, small, fewRows) },
			func() (Result, error) { return s.besideWrites(ctx, reads, large, s.manyRows()) },
		})
		if err != nil {
			return fmt.Errorf("%s: %w", c.name, err)
		}
		few, many := results[0], results[1]
		values := besideBaseline(many, few)
		values["rows"] = float64(s.manyRows())
		values["p99_ms"] = many["p99_ms"]
		values["resident_mb"] = many["resident_mb"]
		s.figure(c.name, 0, values)
	}
	return nil
}

// hasItems refuses a response that is cheap because it is short. Each item has the field once.
func hasItems(want int, field string) func(c, i int, a reply) error {
	return func(_, _ int, a reply) error {
		got := bytes.Count(a.body, []byte(field))
		if got != want {
			return fmt.Errorf("the response has %d items, want %d", got, want)
		}
		return nil
	}
}

// besideWrites runs a load while invoices change. Its CPU time includes that of the writes.
func (s *Suite) besideWrites(ctx context.Context, reads Load, service *Service, rows int) (Result, error) {
	write := func(_, i int) []byte {
		number := scattered(i, rows)
		return writeRows(number, number+1, firstCents+time.Now().Nanosecond()) // another amount in each run
	}
	written := make(chan error, 1)
	// Goroutine: it ends with the suite's duration, and this function waits for it.
	go func() {
		_, err := s.run(ctx, Load{Connections: 1, Rate: registerWrites, Distinct: 1000, Request: write}, service)
		written <- err
	}()
	result, err := s.run(ctx, reads, service)
	return result, errors.Join(err, <-written)
}

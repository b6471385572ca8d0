package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod/client"
	"synod/internal/lab/launcher"
	"synod/internal/script/jobs"
)

// rowsInStep is how many rows one step of the table's job checks or rewrites.
const rowsInStep = 100

// measureReindex deploys the register's second version while users read and write, and stops the
// primary during the job. It fails if the new index or a sum then differs from what the users wrote.
func (s *Suite) measureReindex(ctx context.Context) error {
	s.printf("\nA new row version and a new index for %d rows, through a change of primary:\n", s.manyRows())
	defer s.table()()
	return s.withRegister(ctx, 3, s.manyRows(), func(service *Service) error {
		survivor := service.Nodes[1].Target
		cents := slices.Repeat([]int{firstCents}, s.manyRows())
		stop := startUsers(ctx, survivor, cents)
		began := time.Now()
		steps, err := s.upgradeRegister(ctx, service)
		took := time.Since(began)
		seen, failure := stop()
		if err != nil || failure != nil {
			return errors.Join(err, failure)
		}
		s.figure("upgrade", 0, map[string]float64{
			"rows": float64(s.manyRows()), "steps": float64(steps), "seconds": took.Seconds(), "requests": float64(len(seen.latencies)),
			"p99_ms": inMillis(quantile(seen.latencies, 0.99)), "refused": float64(seen.refused), "refused_without_primary": float64(seen.withoutPrimary),
			"not_ready": float64(seen.notReady),
		})
		return checkRegister(ctx, survivor, cents)
	})
}

// upgradeRegister returns when the second version's job has ended.
func (s *Suite) upgradeRegister(ctx context.Context, service *Service) (steps int, err error) {
	second, err := s.buildRegister("v2.js")
	if err != nil {
		return 0, err
	}
	err = service.pass(ctx, client.Action{Name: "set_js_app", Args: map[string]any{"bundle": second}})
	if err != nil {
		return 0, err
	}
	node := service.Nodes[0]
	stepsBeforeChange := s.manyRows()/rowsInStep + 3 // the check has ended, and a few rows are rewritten
	var stopped error
	err = jobs.Drain(ctx, jobs.Options{
		Dial: func(context.Context) (jobs.Node, error) {
			return launcher.Dial("https://"+node.Address, service.lab.Certificate, client.WithRetries(0))
		},
		OnEvent: func(jobs.Event) {
			steps++
			if steps != stepsBeforeChange {
				return
			}
			if s.KillPrimary {
				node.process.Kill()
			}
			stopped = node.process.Stop()
			node = service.Nodes[2]
		},
	})
	if err == nil && steps <= stepsBeforeChange {
		err = fmt.Errorf("the job has ended after %d steps, before the change of primary: use more rows", steps)
	}
	return steps, errors.Join(err, stopped)
}

// listed has what the checks need of a page of rows or of sums.
type listed struct {
	Items []struct {
		Number, Sum int
		Amount      struct{ Minor int }
	}
	Cursor string
}

func readPage(c *conn, path string) (page listed, err error) {
	a, err := c.roundTrip(withHeader(Get(path), "x-synod-consistency: linearizable"))
	if err == nil {
		err = json.Unmarshal(a.body, &page)
	}
	return page, err
}

// checkRegister compares the sums and the new index with the amount of each invoice.
func checkRegister(ctx context.Context, t Target, cents []int) error {
	c, err := dial(ctx, t)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	sums, err := readPage(c, "/app/monthly")
	if err != nil {
		return err
	}
	indexed, err := indexedCents(c)
	if err != nil {
		return err
	}
	difference := 0
	for _, month := range sums.Items {
		difference += month.Sum
	}
	for number, want := range cents {
		if indexed[number] != want {
			return fmt.Errorf("the new index has %d cents for invoice %d, want %d", indexed[number], number, want)
		}
		difference -= want
	}
	if difference != 0 {
		return fmt.Errorf("the monthly sums differ from the invoices by %d cents", difference)
	}
	return nil
}

// indexedCents returns the amounts in the new index, by number. An invoice that is listed twice counts twice.
func indexedCents(c *conn) (map[int]int, error) {
	cents := map[int]int{}
	cursor := ""
	for {
		page, err := readPage(c, "/app/scan/debtor?"+cursor)
		if err != nil {
			return nil, err
		}
		for _, invoice := range page.Items {
			cents[invoice.Number] += invoice.Amount.Minor
		}
		cursor = page.Cursor
		if cursor == "" {
			return cents, nil
		}
	}
}

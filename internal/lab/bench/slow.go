package bench

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
)

const (
	// slowClients is how many clients ask for a large record and take it slowly.
	slowClients = 700
	// slowWriters is how many clients write a record of slowWrite bytes at the same time.
	slowWriters = 8
	slowRead    = 10 << 20
	slowWrite   = 60 << 20
	// slowTime is how long they do so.
	slowTime = 30 * time.Second
	// slowPace is between two reads of a client, of slowStep bytes each.
	slowPace = 250 * time.Millisecond
	slowStep = 16 << 10
)

// measureSlow lets clients ask for much and take it slowly, and others write much: what
// a node holds must not depend on how many there are, and members must get through.
func (s *Suite) measureSlow(ctx context.Context) error {
	s.printf("\nmemory of the nodes while clients transfer large amounts of data:\n")
	for i, of := range []string{"one node", "a backup that forwards, and its primary"} {
		err := s.with(ctx, Plan{Binary: "logging", Nodes: i + 1, BodyMax: "64MB"}, func(service *Service) error {
			s.subject = of
			if err := s.slowReaders(ctx, service); err != nil {
				return err
			}
			return s.slowWriters(ctx, service)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", of, err)
		}
	}
	return nil
}

// slowReaders has many clients take a large record slowly.
func (s *Suite) slowReaders(ctx context.Context, service *Service) error {
	last := service.Nodes[len(service.Nodes)-1]
	one := Load{Targets: []Target{last.Target}, Connections: 1, Each: 1}
	one.Request = func(_, _ int) []byte { return record(1, slowRead) }
	if _, err := one.Run(ctx); err != nil {
		return err
	}
	var responded, refused atomic.Int64
	err := s.beside(ctx, service, fmt.Sprintf("%d clients read %d MB slowly", slowClients, slowRead>>20), slowClients, func(ctx context.Context) error {
		c, err := dial(ctx, last.Target)
		if err != nil {
			return err
		}
		defer c.Close()
		defer context.AfterFunc(ctx, func() { _ = c.Close() })()
		// A session that has written is forwarded from then on. Whether it got its response in
		// time does not matter here.
		if _, err := c.exchange(post(0, 0)); err != nil {
			return err
		}
		for ctx.Err() == nil {
			if _, err := c.net.Write(Get("/app/log/private?id=1")); err != nil {
				return err
			}
			head := make([]byte, slowStep)
			n, err := c.net.Read(head)
			if err != nil {
				return err
			}
			if !bytes.HasPrefix(head[:n], []byte("HTTP/1.1 200")) {
				refused.Add(1)
				if err := ctxtime.Sleep(ctx, 3*time.Second); err != nil {
					return nil
				}
				continue
			}
			responded.Add(1)
			for ctxtime.Sleep(ctx, slowPace) == nil {
				if _, err := c.net.Read(head); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	s.printf("    %d responses were started, %d requests were refused with 503\n", responded.Load(), refused.Load())
	// Everybody else is served at once when they have left.
	start := time.Now()
	one.Request = func(_, _ int) []byte { return Get("/app/log/private?id=1") }
	one.Again = []int{503}
	if _, err := one.Run(ctx); err != nil {
		return fmt.Errorf("after the clients have left: %w", err)
	}
	s.printf("    after they have left: the same record twice in %s\n", millis(time.Since(start)))
	return nil
}

// slowWriters has some clients write large records.
func (s *Suite) slowWriters(ctx context.Context, service *Service) error {
	last := service.Nodes[len(service.Nodes)-1]
	var written, refused atomic.Int64
	err := s.beside(ctx, service, fmt.Sprintf("%d clients write %d MB", slowWriters, slowWrite>>20), slowWriters, func(ctx context.Context) error {
		request := record(2, slowWrite)
		for ctx.Err() == nil {
			c, err := dial(ctx, last.Target)
			if err != nil {
				return err
			}
			stop := context.AfterFunc(ctx, func() { _ = c.Close() })
			a, err := c.exchange(request)
			stop()
			_ = c.Close()
			switch {
			case err == nil && a.status == 200:
				written.Add(1)
				continue
			case err == nil && a.status != 503 && a.status != 504:
				return fmt.Errorf("status %d: %s", a.status, a.body)
			}
			refused.Add(1)                        // also when it was said before all was sent, and the connection ended
			_ = ctxtime.Sleep(ctx, 3*time.Second) // the loop ends with ctx
		}
		return nil
	})
	if err != nil {
		return err
	}
	s.printf("    %d were written, %d refused\n", written.Load(), refused.Load())
	return nil
}

// beside runs clients for slowTime, and meanwhile looks at the memory of the nodes and
// passes proposals.
func (s *Suite) beside(ctx context.Context, service *Service, of string, clients int, one func(context.Context) error) error {
	loaded, stop := context.WithTimeout(ctx, slowTime)
	defer stop()
	errs := make([]error, clients)
	var wg sync.WaitGroup
	for i := range errs {
		// Goroutines: one for each client, for a fixed time. The caller waits.
		wg.Go(func() {
			if err := one(loaded); loaded.Err() == nil {
				errs[i] = err
			}
		})
	}
	body, err := client.ProposalBody(client.Action{Name: "trigger_ledger_chunk"})
	if err != nil {
		return err
	}
	var slowest time.Duration
	for loaded.Err() == nil {
		start := time.Now()
		if _, err := service.lab.Members[0].Propose(ctx, body); err != nil {
			return fmt.Errorf("a proposal: %w", err)
		}
		if _, err := service.lab.Client.Get(ctx, "/node/network", nil); err != nil {
			return err
		}
		slowest = max(slowest, time.Since(start))
		_ = ctxtime.Sleep(loaded, time.Second)
	}
	wg.Wait()
	if err := cmp.Or(errs...); err != nil {
		return err
	}
	values := map[string]float64{"slowest_proposal_ms": inMillis(slowest)}
	text := ""
	for i, n := range service.Nodes {
		peak := mb(peakBytes(n.PID))
		values["peak_resident_mb"] = max(values["peak_resident_mb"], peak)
		text += fmt.Sprintf(", node %d at most %.0f MB", i, peak)
	}
	s.figure(of, clients, values)
	s.printf("  %s, %s%s; slowest proposal and /node/network: %s\n", s.subject, of, text, millis(slowest))
	return nil
}

// record is a request that writes a record of so many bytes.
func record(id, size int) []byte {
	return Post("/app/log/private", fmt.Sprintf(`{"id":%d,"msg":"%s"}`, id, strings.Repeat("x", size)))
}

// peakBytes is the most resident memory that a process has had; 0 if it cannot be read.
func peakBytes(pid int) int64 {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0
	}
	_, rest, _ := strings.Cut(string(b), "VmHWM:")
	fields := strings.Fields(rest)
	if len(fields) == 0 {
		return 0
	}
	kb, _ := strconv.ParseInt(fields[0], 10, 64)
	return kb << 10
}

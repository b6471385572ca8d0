package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/node/nodewire"
)

// cost is what a job costs the server, the nodes and the command together.
type cost struct {
	took, cpu time.Duration
	read      int64 // bytes from files and sockets, by the server and the nodes
}

// spent returns what each process has cost so far. The commands have the ID 0.
func (r *routine) spent() map[int]cost {
	all := map[int]cost{0: {cpu: r.commands}}
	pids := r.nodeProcesses()
	if r.server != nil {
		pids = append(pids, r.server.Process.Pid)
	}
	for _, pid := range pids {
		all[pid] = cost{cpu: cpuTime(pid), read: readBytes(pid)}
	}
	return all
}

func (r *routine) since(before map[int]cost) (sum cost) {
	for pid, now := range r.spent() {
		sum.cpu += now.cpu - before[pid].cpu
		sum.read += now.read - before[pid].read
	}
	return sum
}

// job returns a step that measures the cheapest of some runs. Before each, new entries are written, and the server and the
// nodes finish what they do in the background.
func (r *routine) job(name string, runs int, work func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		var all []cost
		for range runs {
			err := errors.Join(r.appendNewest(ctx), r.settle(ctx))
			if err != nil {
				return err
			}
			c, err := r.costOf(ctx, work)
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			all = append(all, c)
		}
		r.note(name, slices.MinFunc(all, func(a, b cost) int { return cmp.Compare(a.read, b.read) }))
		return nil
	}
}

func (r *routine) costOf(ctx context.Context, work func(context.Context) error) (cost, error) {
	before, began := r.spent(), time.Now()
	err := work(ctx)
	c := r.since(before)
	c.took = time.Since(began)
	return c, err
}

func (r *routine) note(name string, c cost) {
	r.costs[name] = c
	values := map[string]float64{"took_ms": inMillis(c.took), "cpu_ms": inMillis(c.cpu), "read_mb": mb(c.read)}
	smallest, ok := r.smallest[name]
	if ok {
		values["cpu_ratio"] = float64(c.cpu) / float64(smallest.cpu)
		values["read_ratio"] = float64(c.read) / float64(smallest.read)
	}
	r.figure(name, 0, values)
}

// settle waits until the node has checked all its files, as it does slowly after each start, and until nobody reads much.
func (r *routine) settle(ctx context.Context) error {
	return pollFor(ctx, r.patience, func() error {
		var metrics nodewire.Metrics
		err := r.request(ctx, r.endpoint, Get("/node/metrics"), &metrics)
		before := r.spent()
		err = errors.Join(err, ctxtime.Sleep(ctx, time.Second))
		if err != nil {
			return err
		}
		read, scrubbed := r.since(before).read, metrics.Synod.LedgerScrubbed
		if read > quietBytes || scrubbed != nil && !*scrubbed {
			return fmt.Errorf("the service still reads %d bytes a second", read)
		}
		return nil
	})
}

// awaitOneDisk waits until the server has removed the disk of the node that an earlier power cut has ended. A start searches
// the end of each disk, so the bytes of the next start would depend on how quickly the cuts follow each other.
func (r *routine) awaitOneDisk(ctx context.Context) error {
	return r.retry(ctx, reconnectPause, func(context.Context) error {
		disks, err := os.ReadDir(r.data("networks", "age", "nodes"))
		if err == nil && len(disks) != 1 {
			err = fmt.Errorf("the network has the disks %v, want one", disks)
		}
		return err
	})
}

// afterPowerCut returns a step that measures a start, up to the first success of a request.
func (r *routine) afterPowerCut(name string, try func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		err := r.awaitOneDisk(ctx)
		if err != nil {
			return err
		}
		err = r.powerOff(ctx)
		if err != nil {
			return err
		}
		c, err := r.costOf(ctx, func(ctx context.Context) error {
			err := r.powerOn(ctx)
			if err != nil {
				return err
			}
			return r.retry(ctx, reconnectPause, try)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		r.note(name, c)
		return nil
	}
}

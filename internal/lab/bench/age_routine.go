package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/crypto/identity"
	"synod/internal/ledgerapp/wire"
	"synod/internal/node/nodewire"
)

const (
	// newestEntries is the number of entries that are written before a job, and that the export has.
	newestEntries = 1000
	// routineBatch is the number of entries in a request that fills the ledger.
	routineBatch = 4000
	// quietBytes is what the server and the nodes read in a second when they have no work left.
	quietBytes = 200 << 10

	oldEntry, oldTag = "the oldest entry", "oldest"
	oldDecision      = "An-old-decision"
)

// cost is what a job costs the server, the nodes and the command together.
type cost struct {
	cpu  time.Duration
	read int64 // bytes from files and sockets, by the server and the nodes
}

// routine is a managed ledger of one node, whose jobs must cost the same at any age.
type routine struct {
	*network
	smallest, costs map[string]cost // by job
	commands        time.Duration   // the CPU time of all commands so far
	newest          string          // the first of the newest entries
}

// routineJobs measures the jobs on a ledger with some entries, and compares them with those of the smallest ledger. It
// returns the latter, or its own if there are none yet.
func (s *Suite) routineJobs(ctx context.Context, entries int, smallest map[string]cost) (map[string]cost, error) {
	r := &routine{smallest: smallest, costs: map[string]cost{}}
	err := s.withServer(ctx, 5*patienceFor(entries), func(m *network) error {
		r.network = m
		s.subject = fmt.Sprintf("%d entries, routine", entries)
		s.printf("\nAge, routine jobs of a managed ledger with one node: %d entries\n", entries)
		return s.rows(ctx, func(ctx context.Context) error { return r.measure(ctx, entries) })
	})
	if smallest == nil {
		smallest = r.costs
	}
	return smallest, err
}

// measure stops at the first error, because each step needs the service that the one before has left.
func (r *routine) measure(ctx context.Context, entries int) error {
	backup := func(ctx context.Context) error { return r.run(ctx, "", "backup create age --timeout %s", r.patience) }
	steps := []func(context.Context) error{
		r.create,
		func(ctx context.Context) error { return r.fill(ctx, entries) },
		r.job("first backup, which reads all", backup),
		r.appendNewest,
		r.afterPowerCut("power cut to the first list", r.listNewest(&r.endpoint)),
		r.afterPowerCut("power cut to an old entry", r.findOld),
		r.settle,
		r.appendNewest,
		r.job("export of the newest entries", r.export),
		r.repeatedJob("status", func(ctx context.Context) error { return r.run(ctx, "can read", "status %s", r.asMember()) }),
		r.repeatedJob("proposal list", func(ctx context.Context) error { return r.run(ctx, oldDecision, "proposal list %s", r.asAnybody()) }),
		r.job("later backup", backup),
		r.appendNewest,
		r.job("new node to its first list", r.join),
	}
	for _, next := range steps {
		err := next(ctx)
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *routine) asAnybody() string {
	return "--url " + r.url + " --service-cert age/service_cert.pem"
}

func (r *routine) asMember() string { return r.asAnybody() + " --as age/member0" }

// run runs a command, whose output must have some text.
func (r *routine) run(ctx context.Context, want, format string, a ...any) error {
	line := fmt.Sprintf(format, a...)
	cmd := r.command(ctx, strings.Fields(line)...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState != nil {
		r.commands += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	if err == nil && !bytes.Contains(out, []byte(want)) {
		err = fmt.Errorf("the output lacks %q", want)
	}
	if err != nil {
		return fmt.Errorf("synod %s: %w: %s", line, err, out)
	}
	return nil
}

// create opens the ledger, and gives it the entry and the decision that must be found later.
func (r *routine) create(ctx context.Context) error {
	var up struct{ URL string }
	err := r.synod(ctx, &up, "network up age --kind ledger --after-reboot sealed-resume")
	if err != nil {
		return err
	}
	r.url = up.URL
	certificate, certErr := os.ReadFile(filepath.Join(r.dir, "age", "member0_cert.pem"))
	key, keyErr := os.ReadFile(filepath.Join(r.dir, "age", "member0_privk.pem"))
	r.user = &identity.Participant{CertPEM: string(certificate), KeyPEM: string(key)}
	err = errors.Join(certErr, keyErr, r.pin())
	if err != nil {
		return err
	}
	_, err = r.batch(ctx, "&tags="+oldTag, oldEntry+"\n")
	if err != nil {
		return err
	}
	// Each backup is a later decision, which removes this one from the tables.
	return r.member(ctx, `proposal create --vote --action set_ledger_user --arg user_id=auditor --arg roles=["Reader"] --title `+oldDecision)
}

// batch appends lines, and returns the transaction of the last.
func (r *routine) batch(ctx context.Context, query, lines string) (string, error) {
	var done struct {
		Last string `json:"lastTransactionId"`
	}
	err := r.request(ctx, r.endpoint, Post("/app/batches?format=text"+query, lines), &done)
	return done.Last, err
}

func (r *routine) request(ctx context.Context, to Target, request []byte, out any) error {
	c, err := dial(ctx, to)
	if err != nil {
		return err
	}
	defer c.Close()
	response, err := c.roundTrip(request)
	if err != nil {
		return err
	}
	return json.Unmarshal(response.body, out)
}

func (r *routine) lines(n int) string {
	return strings.Repeat(strings.Repeat("v", r.ValueBytes)+"\n", n)
}

func (r *routine) fill(ctx context.Context, entries int) error {
	began := time.Now()
	for left := entries; left > 0; left -= routineBatch {
		_, err := r.batch(ctx, "", r.lines(min(left, routineBatch)))
		if err != nil {
			return err
		}
	}
	took := time.Since(began)
	dir := r.data("networks", "age", "nodes", "0", "ledger")
	size, sizeErr := bytesBelow(dir)
	files, err := os.ReadDir(dir)
	r.figure("filling", 0, map[string]float64{"took_ms": inMillis(took), "ledger_mb": mb(size), "files": float64(len(files))})
	return errors.Join(sizeErr, err)
}

func (r *routine) appendNewest(ctx context.Context) (err error) {
	r.newest, err = r.batch(ctx, "", r.lines(1))
	if err != nil {
		return err
	}
	_, err = r.batch(ctx, "", r.lines(newestEntries-1))
	return err
}

// spent returns what each process has cost so far. The commands have the ID 0.
func (r *routine) spent() map[int]cost {
	all := map[int]cost{0: {cpu: r.commands}}
	pids := r.nodeProcesses()
	if r.server != nil {
		pids = append(pids, r.server.Process.Pid)
	}
	for _, pid := range pids {
		all[pid] = cost{cpuTime(pid), readBytes(pid)}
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

// job returns a step that measures some work, after the server and the nodes have finished what they do in the background.
func (r *routine) job(name string, work func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		err := r.settle(ctx)
		if err != nil {
			return err
		}
		return r.note(ctx, name, work)
	}
}

// repeatedJob is job for a command that people run often. Its first run after a start also reads the transactions since the
// newest segment of an index, whose number depends on chance.
func (r *routine) repeatedJob(name string, work func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		return errors.Join(work(ctx), r.job(name, work)(ctx))
	}
}

func (r *routine) note(ctx context.Context, name string, work func(context.Context) error) error {
	before, began := r.spent(), time.Now()
	err := work(ctx)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	took, c := time.Since(began), r.since(before)
	r.costs[name] = c
	values := map[string]float64{"took_ms": inMillis(took), "cpu_ms": inMillis(c.cpu), "read_mb": mb(c.read)}
	smallest, ok := r.smallest[name]
	if ok {
		values["cpu_ratio"] = float64(c.cpu) / float64(smallest.cpu)
		values["read_ratio"] = float64(c.read) / float64(smallest.read)
	}
	r.figure(name, 0, values)
	return nil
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

// afterPowerCut returns a step that measures a start, up to the first success of a request.
func (r *routine) afterPowerCut(name string, try func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		err := r.powerOff(ctx)
		if err != nil {
			return err
		}
		return r.note(ctx, name, func(ctx context.Context) error {
			err := r.powerOn(ctx)
			if err != nil {
				return err
			}
			return r.retry(ctx, reconnectPause, try)
		})
	}
}

// list returns the first page of a query, from the node's own index.
func (r *routine) list(ctx context.Context, to Target, query string) ([]wire.Entry, error) {
	var page wire.Page
	err := r.request(ctx, to, withHeader(Get(entriesPath+query), "x-synod-consistency: linearizable"), &page)
	if err == nil && (page.State != wire.Ready || len(page.Entries) == 0) {
		err = fmt.Errorf("the list is %s, with %d entries", page.State, len(page.Entries))
	}
	return page.Entries, err
}

func (r *routine) listNewest(at *Target) func(context.Context) error {
	return func(ctx context.Context) error {
		entries, err := r.list(ctx, *at, "&fromTransactionId="+r.newest)
		if err == nil && entries[0].TransactionID != r.newest {
			err = fmt.Errorf("%w: it begins with %s, want %s", errWrongList, entries[0].TransactionID, r.newest)
		}
		return err
	}
}

// findOld searches the whole history for a tag.
func (r *routine) findOld(ctx context.Context) error {
	entries, err := r.list(ctx, r.endpoint, "&tag="+oldTag)
	if err == nil && (len(entries) != 1 || entries[0].Contents != oldEntry) {
		err = fmt.Errorf("%w: it has %d entries, want only the oldest", errWrongList, len(entries))
	}
	return err
}

func (r *routine) export(ctx context.Context) error {
	err := r.run(ctx, "", "entry export newest.jsonl --complete --from %s %s", r.newest, r.asMember())
	text, readErr := os.ReadFile(filepath.Join(r.dir, "newest.jsonl"))
	lines := bytes.Count(text, []byte(`"contents"`))
	if err == nil && readErr == nil && lines != newestEntries {
		err = fmt.Errorf("the export has %d entries, want %d", lines, newestEntries)
	}
	return errors.Join(err, readErr)
}

// join adds nodes, as a replacement does, and waits for the first list by one of them. They fetch the earlier files meanwhile.
func (r *routine) join(ctx context.Context) error {
	old, err := r.nodes(ctx)
	if err != nil {
		return err
	}
	err = r.run(ctx, "", "network update age --node-count 3 --no-wait")
	if err != nil {
		return err
	}
	next := Target{TLS: r.endpoint.TLS}
	return r.retry(ctx, reconnectPause, func(ctx context.Context) error {
		if next.Address != "" {
			return r.listNewest(&next)(ctx)
		}
		nodes, err := r.nodes(ctx)
		i := slices.IndexFunc(nodes, func(n managedNode) bool { return n.Address != "" && n.Address != old[0].Address })
		if i >= 0 {
			next.Address = nodes[i].Address
		}
		return errors.Join(err, errors.New("the new node has no address yet"))
	})
}

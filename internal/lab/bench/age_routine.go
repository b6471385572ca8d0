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

	"synod/internal/crypto/identity"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/takeover"
)

const (
	// newestEntries is the number of entries that are written before a job, and that the export has.
	newestEntries = 1000
	// routineBatchBytes is the size of a request that fills the ledger.
	routineBatchBytes = 1 << 20
	// quietBytes is what the server and the nodes read in a second when they have no work left.
	quietBytes = 200 << 10
	// repeats is how often a job runs of which the cheapest run counts. The server checks its backups in the background, a
	// file at a time, and the first run after a start reads the transactions since the newest segment of an index.
	repeats = 3

	oldEntry, oldTag = "the oldest entry", "oldest"
	oldDecision      = "An-old-decision"
)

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
		r.snapshot,
		r.appendNewest,
		r.afterPowerCut("power cut to the first list", r.listNewest(&r.endpoint)),
		r.afterPowerCut("power cut to an old entry", r.findOld),
		r.job("export of the newest entries", repeats, r.export),
		r.job("status", repeats, func(ctx context.Context) error { return r.run(ctx, "can read", "status %s", r.asMember()) }),
		r.job("proposal list", repeats, func(ctx context.Context) error { return r.run(ctx, oldDecision, "proposal list %s", r.asAnybody()) }),
		r.job("replacement to the first list", 1, r.replace),
		r.awaitReplacement,
		r.job("first backup, which reads all", 1, backup),
		r.job("later backup", repeats, backup),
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
	// The next decision removes this one from the tables.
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
	routineBatch := min(routineBatchBytes/(r.ValueBytes+1), 5*newestEntries)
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

// snapshot waits for a new snapshot. A start replays the ledger after the newest one, which is up to one file at any age. This
// way, that part is the same in both ledgers.
func (r *routine) snapshot(ctx context.Context) error {
	before, err := waitQuiet(ctx, r.endpoint)
	if err == nil {
		err = r.member(ctx, "proposal create --vote --action trigger_snapshot")
	}
	if err != nil {
		return err
	}
	return r.retry(ctx, reconnectPause, func(context.Context) error {
		newest, err := takeover.NewestSnapshot(r.data("networks", "age", "nodes", "0", "snapshots"))
		if err == nil && (!newest.Committed || newest.SeqNo <= before.SeqNo) {
			err = errors.New("no snapshot was written")
		}
		return err
	})
}

func (r *routine) appendNewest(ctx context.Context) (err error) {
	r.newest, err = r.batch(ctx, "", r.lines(1))
	if err != nil {
		return err
	}
	_, err = r.batch(ctx, "", r.lines(newestEntries-1))
	return err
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
	err := r.run(ctx, "", "entry export %s.jsonl --complete --from %[1]s %s", r.newest, r.asMember())
	text, readErr := os.ReadFile(filepath.Join(r.dir, r.newest+".jsonl"))
	lines := bytes.Count(text, []byte(`"contents"`))
	if err == nil && readErr == nil && lines != newestEntries {
		err = fmt.Errorf("the export has %d entries, want %d", lines, newestEntries)
	}
	return errors.Join(err, readErr)
}

// replace replaces the node, and waits for the first list by the new one. That node fetches the earlier files meanwhile.
func (r *routine) replace(ctx context.Context) error {
	old, err := r.nodes(ctx)
	if err != nil {
		return err
	}
	err = r.run(ctx, "", "network nodes replace age %s --no-wait", old[0].NodeID)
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

// awaitReplacement waits until the new node has the whole ledger, and the old one is gone.
func (r *routine) awaitReplacement(ctx context.Context) error {
	return r.retry(ctx, time.Second, func(ctx context.Context) error {
		nodes, err := r.nodes(ctx)
		if err == nil && (len(nodes) != 1 || nodes[0].Health != "Ok") {
			err = fmt.Errorf("the nodes are %+v", nodes)
		}
		return errors.Join(err, r.synod(ctx, nil, "network wait age --updated --timeout %s", r.patience))
	})
}

package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"synod/client"
	"synod/internal/store/takeover"
)

const (
	// rebootKeysMax is the largest number of keys with which a power cut is measured.
	rebootKeysMax = 1_000_000
	rebootPath    = "/app/log/private"
	// The longer ledger has one more write of paddingBytes for each keysPerPadding keys.
	paddingBytes, keysPerPadding = 16 << 10, 20
	// keeperRest is how long an idle keeper is watched. It has several polls in this time.
	keeperRest = 15 * time.Second
	// reconnectPause is the time between two attempts of the client that waits for the service.
	reconnectPause = 100 * time.Millisecond
)

// rebooted is a managed network that loses its power again and again.
type rebooted struct {
	*network
	keeper int // process ID
}

// measureReboot measures the outage after a power cut, with a keeper and with sealed resume. It does so twice with the
// same state, because the time must not follow the length of the ledger.
func (s *Suite) measureReboot(ctx context.Context) error {
	n := min(cmp.Or(s.Keys, DefaultKeys), rebootKeysMax)
	return s.withNetwork(ctx, 3, patienceFor(n), func(m *network) error {
		r := &rebooted{network: m}
		primary, err := r.primary(ctx)
		if err != nil {
			return err
		}
		m.written, err = fillRecords(ctx, primary, n, false, rebootPath, func(id int) string { return fmt.Sprintf(`{"id":%d,"msg":"%s"}`, id, message) })
		if err != nil {
			return err
		}
		s.printf("\nA power cut, a managed network of three native nodes: %d keys\n", m.written)
		stop, err := r.startKeeper(ctx)
		if err != nil {
			return err
		}
		defer stop()
		return s.rows(ctx, r.measure)
	})
}

// measure stops at the first error, because each step needs the service that the one before has left.
func (r *rebooted) measure(ctx context.Context) error {
	for _, next := range []func(context.Context) error{r.withKeeper, r.withSealedResume, r.lengthen, r.withKeeper, r.withSealedResume, r.idleKeeper} {
		if err := next(ctx); err != nil {
			return err
		}
	}
	return nil
}

// primary returns the primary's own address, which is faster to fill than the server's proxy.
func (r *rebooted) primary(ctx context.Context) (Target, error) {
	nodes, err := r.nodes(ctx)
	i := slices.IndexFunc(nodes, func(n managedNode) bool { return n.Role == "Primary" })
	if err != nil || i < 0 {
		return Target{}, errors.Join(err, errors.New("the network has no primary"))
	}
	return Target{Address: nodes[i].Address, TLS: r.endpoint.TLS}, nil
}

// startKeeper runs the member's keeper with the default settings, but without its deliberate wait.
func (r *rebooted) startKeeper(ctx context.Context) (stop func(), err error) {
	if err := r.synod(ctx, nil, "keeper setup --as age/member0 --dir keeper --url %s --policy age/trust.json --host operator --wait 0s", r.url); err != nil {
		return nil, err
	}
	keeper := r.command(ctx, "keeper", "run", "--dir", "keeper")
	if err := keeper.Start(); err != nil {
		return nil, err
	}
	r.keeper = keeper.Process.Pid
	return func() {
		_ = keeper.Process.Kill() // it may have ended
		_ = keeper.Wait()         // it dies of the signal
	}, nil
}

func (r *rebooted) idleKeeper(ctx context.Context) error {
	share := idle(ctx, keeperRest, r.keeper)[0]
	r.figure("an idle keeper", 0, map[string]float64{"core_percent": share, "resident_mb": mb(residentBytes(r.keeper))})
	return r.keeperIsCurrent(ctx) // one that has ended costs nothing either
}

func (r *rebooted) keeperIsCurrent(ctx context.Context) error {
	return r.synod(ctx, nil, "keeper status --url %s --policy age/trust.json", r.url)
}

// lengthen makes the ledger several times as long, by writes to one key.
func (r *rebooted) lengthen(ctx context.Context) error {
	primary, err := r.primary(ctx)
	if err != nil {
		return err
	}
	const connections = 16
	write := Post(rebootPath, fmt.Sprintf(`{"id":0,"msg":"%s"}`, strings.Repeat("v", paddingBytes)))
	_, err = Load{
		Targets: []Target{primary}, Connections: connections, Each: r.written/keysPerPadding/connections + 1, Again: []int{503},
		Request: func(int, int) []byte { return write },
	}.Run(ctx)
	return err
}

func (r *rebooted) withKeeper(ctx context.Context) error { return r.cut(ctx, "keeper", false) }

func (r *rebooted) withSealedResume(ctx context.Context) error {
	return r.cut(ctx, "sealed resume", true)
}

// cut measures one power cut. The keeper runs on, as on its member's machine.
func (r *rebooted) cut(ctx context.Context, what string, sealed bool) error {
	ledgerBytes, err := r.prepare(ctx, sealed)
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	if err := errors.Join(r.powerOff(ctx), r.emptyCache()); err != nil {
		return err
	}
	began := time.Now()
	if err := r.powerOn(ctx); err != nil {
		return err
	}
	if err := r.retry(ctx, reconnectPause, r.verifiedWrite); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	values := map[string]float64{"keys": float64(r.written), "ledger_mb": mb(ledgerBytes), "took_ms": inMillis(time.Since(began))}
	for _, pid := range append(r.nodeProcesses(), r.server.Process.Pid) {
		values["cpu_ms"] += inMillis(cpuTime(pid))
		values["read_mb"] += mb(readBytes(pid))
	}
	r.figure(what, 0, values)
	return r.follow(ctx, sealed)
}

// prepare sets how the network returns, and waits for a new snapshot and for the keeper. It returns the size of the ledger.
func (r *rebooted) prepare(ctx context.Context, sealed bool) (ledgerBytes int64, err error) {
	before, err := waitQuiet(ctx, r.endpoint)
	if err != nil {
		return 0, err
	}
	for _, action := range []string{fmt.Sprint("set_sealed_resume --arg allowed=", sealed), "trigger_snapshot"} {
		if err := r.member(ctx, "proposal create --vote --action "+action); err != nil {
			return 0, err
		}
	}
	err = r.retry(ctx, reconnectPause, func(context.Context) error {
		nodes := r.data("networks", "age", "nodes")
		homes, err := os.ReadDir(nodes)
		for _, home := range homes {
			newest, err := takeover.NewestSnapshot(filepath.Join(nodes, home.Name(), "snapshots"))
			if err == nil && newest.SeqNo > before.SeqNo {
				ledgerBytes, err = bytesBelow(filepath.Join(nodes, home.Name(), "ledger"))
				return err
			}
		}
		return errors.Join(err, errors.New("no snapshot was written"))
	})
	if err != nil {
		return 0, err
	}
	return ledgerBytes, r.retry(ctx, time.Second, r.keeperIsCurrent)
}

// verifiedWrite commits a write as a client that has only the trust file from the network's first day. After a
// recovery, it therefore also waits for the keeper's succession. Then it reads the last of the old keys.
func (r *rebooted) verifiedWrite(ctx context.Context) error {
	service, err := client.Connect(ctx, r.url, client.WithPolicyFile(filepath.Join(r.dir, "age", "trust.json")),
		client.WithClientCertificate([]byte(r.user.CertPEM), []byte(r.user.KeyPEM)), client.WithRetries(0), client.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		return err
	}
	defer service.Close()
	if _, err := service.Write(ctx, rebootPath, map[string]any{"id": 0, "msg": message}, nil); err != nil {
		return err
	}
	_, err = service.Read(ctx, fmt.Sprintf("%s?id=%d", rebootPath, r.written-1), nil)
	return err
}

// follow gives the member and the user the service's present certificate. It fails if the service has come back in
// another way than the row says.
func (r *rebooted) follow(ctx context.Context, sealed bool) error {
	if err := r.until(ctx, anyNode); err != nil {
		return err
	}
	c, err := dial(ctx, r.endpoint)
	sameKey := err == nil
	if sameKey {
		_ = c.Close() // nothing was sent
	}
	if sameKey != sealed {
		return errors.Join(err, fmt.Errorf("the old certificate is accepted: got %t, want %t", sameKey, sealed))
	}
	if err := os.Remove(filepath.Join(r.dir, "age", "service_cert.pem")); err != nil {
		return err
	}
	if err := r.synod(ctx, nil, "identity get --url %s --out age/service_cert.pem", r.url); err != nil {
		return err
	}
	return r.pin()
}

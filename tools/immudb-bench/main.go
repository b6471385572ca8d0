// Command immudb-bench is an immudb server, and a load on one by immudb's own client, for
// synod bench to compare with. It is a module of its own, so that nothing of ours depends on immudb.
// It stays at immudb 1.5.0, which has the Apache licence. From 1.9DOM.2 on, immudb has the Business
// Source License.
//
//	immudb-bench serve --url … --dir … --cert … --key …   immudb, which syncs before it responds
//	immudb-bench load --endpoints … …                     Set, SetAll or proofs, in a closed loop; see package peerload
package main

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/netip"
	"os"
	"strings"
	"time"

	"github.com/codenotary/immudb/pkg/api/schema"
	"github.com/codenotary/immudb/pkg/auth"
	"github.com/codenotary/immudb/pkg/client"
	"github.com/codenotary/immudb/pkg/logger"
	"github.com/codenotary/immudb/pkg/server"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	peerload "synod/tools/peer-load"
)

// The database of the loads differs from the defaults in two settings. With them, immudb would wait
// up to 20 ms before each sync, and refuse more than 30 writes at a time.
const (
	database       = "bench"
	syncEveryMS    = 0
	concurrencyMax = 100
)

func main() {
	peerload.Peer{Name: "immudb-bench", Serve: serve, Leader: createDatabase, Connect: connect}.Main()
}

func addressOf(url string) (netip.AddrPort, error) {
	return netip.ParseAddrPort(strings.TrimPrefix(url, "https://"))
}

func serve(args []string) error {
	f := flag.NewFlagSet("serve", flag.ExitOnError)
	url := f.String("url", "", "where to listen")
	dir := f.String("dir", "", "directory of the data")
	cert := f.String("cert", "", "file of the certificate, of servers and clients")
	key := f.String("key", "", "file of its key")
	if err := f.Parse(args); err != nil {
		return err
	}
	address, err := addressOf(*url)
	if err != nil {
		return err
	}
	config, err := peerload.MutualTLS(*cert, *key)
	if err != nil {
		return err
	}
	s := server.DefaultServer()
	s.WithLogger(logger.NewSimpleLoggerWithLevel("immudb", os.Stderr, logger.LogError))
	s.WithOptions(server.DefaultOptions().WithDir(*dir).WithAddress(address.Addr().String()).WithPort(int(address.Port())).
		WithTLS(config).WithSynced(true).WithMetricsServer(false).WithWebServer(false).WithPgsqlServer(false))
	if err := s.Initialize(); err != nil {
		return err
	}
	return s.Start()
}

// open starts a session with a database. TLS identifies the server, so the client needs no file for that.
func open(config *tls.Config, endpoint, name string) (client.ImmuClient, error) {
	address, err := addressOf(endpoint)
	if err != nil {
		return nil, err
	}
	options := client.DefaultOptions().WithAddress(address.Addr().String()).WithPort(int(address.Port())).
		WithDisableIdentityCheck(true).WithDialOptions([]grpc.DialOption{grpc.WithTransportCredentials(credentials.NewTLS(config))})
	c := client.NewClient().WithOptions(options).WithLogger(logger.NewSimpleLogger("immudb", io.Discard))
	return c, c.OpenSession(context.Background(), []byte(auth.SysAdminUsername), []byte(auth.SysAdminPassword), name)
}

func connect(config *tls.Config, endpoint string) (peerload.Client, error) {
	c, err := open(config, endpoint, database)
	if err != nil {
		return peerload.Client{}, err
	}
	return peerload.Client{
		Close:  func() error { return c.CloseSession(context.Background()) },
		Prover: func() (func() error, error) { return prover(c) },
		Put: func(key, value string) error {
			_, err := c.Set(context.Background(), []byte(key), []byte(value))
			return err
		},
		PutAll: func(keys []string, value string) error {
			request := &schema.SetRequest{}
			for _, key := range keys {
				request.KVs = append(request.KVs, &schema.KeyValue{Key: []byte(key), Value: []byte(value)})
			}
			_, err := c.SetAll(context.Background(), request)
			return err
		},
	}, nil
}

// prover returns a function that fetches a random transaction, with its value and the proof that links it to the
// newest state. The function verifies nothing, as in Synod's load: immudb's client would lock and write a file each time.
func prover(c client.ImmuClient) (func() error, error) {
	ctx := context.Background()
	state, err := c.CurrentState(ctx)
	if err != nil {
		return nil, err
	}
	random := func() uint64 { return 1 + rand.Uint64N(state.TxId) } //nolint:gosec // a sample
	if _, err := c.VerifiedTxByID(ctx, random()); err != nil {
		return nil, err
	}
	values := &schema.EntriesSpec{KvEntriesSpec: &schema.EntryTypeSpec{Action: schema.EntryTypeAction_RAW_VALUE}}
	return func() error {
		id := random()
		tx, err := c.GetServiceClient().VerifiableTxById(ctx, &schema.VerifiableTxRequest{
			Tx: id, ProveSinceTx: state.TxId, EntriesSpec: values, KeepReferencesUnresolved: true,
		})
		if err == nil && tx.GetDualProof() == nil {
			err = fmt.Errorf("transaction %d has no proof", id)
		}
		return err
	}, nil
}

// createDatabase waits for the only server, and creates the database unless an earlier load has.
func createDatabase(config *tls.Config, endpoints []string) (int, error) {
	deadline := time.Now().Add(peerload.StartMax)
	c, err := open(config, endpoints[0], server.DefaultDBName)
	for err != nil && time.Now().Before(deadline) {
		time.Sleep(20 * time.Millisecond)
		c, err = open(config, endpoints[0], server.DefaultDBName)
	}
	if err != nil {
		return 0, err
	}
	ctx := context.Background()
	_, err = c.GetServiceClient().CreateDatabaseV2(ctx, &schema.CreateDatabaseRequest{
		Name: database, IfNotExists: true, Settings: &schema.DatabaseNullableSettings{
			SyncFrequency:  &schema.NullableMilliseconds{Value: syncEveryMS},
			MaxConcurrency: &schema.NullableUint32{Value: concurrencyMax},
		},
	})
	return 0, errors.Join(err, c.CloseSession(ctx))
}

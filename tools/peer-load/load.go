// Package peerload has the common part of the binaries that synod bench compares with, etcd-bench and
// immudb-bench. It is a module without dependencies, so that each of them keeps its own versions.
//
// A load connects one client for each connection to the leader, lets each write once, prints
// {"Leader":i} with the leader's place among the endpoints, waits for a line, writes in a closed
// loop, and prints its result. Times are in nanoseconds. With --proofs, the loop requests proofs instead,
// with --reads it reads, and with --batch, each request writes several keys.
package peerload

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// StartMax is the maximum time until a new server responds.
const StartMax = 30 * time.Second

// Client is one connection to the leader.
type Client struct {
	Put   func(key, value string) error // returns when the write is on disk
	Close func() error
	// Get reads a key linearizably. It is nil if no load needs it.
	Get func(key string) error
	// PutAll writes one value to several keys in one request. It is nil if no load needs it.
	PutAll func(keys []string, value string) error
	// Prover verifies one proof, and returns a function that fetches the proof of a random earlier write.
	// It is nil if the database has no proofs.
	Prover func() (func() error, error)
}

// Peer is a database to compare with.
type Peer struct {
	Name  string
	Serve func(args []string) error
	// Leader waits until the servers take writes, and returns the place of the one that does.
	Leader  func(config *tls.Config, endpoints []string) (int, error)
	Connect func(config *tls.Config, endpoint string) (Client, error)
}

// Main runs the command serve or load.
func (p Peer) Main() {
	err := errors.New("want serve or load")
	switch {
	case len(os.Args) > 1 && os.Args[1] == "serve":
		err = p.Serve(os.Args[2:])
	case len(os.Args) > 1 && os.Args[1] == "load":
		err = p.load(os.Args[2:])
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %s\n", p.Name, err)
		os.Exit(1)
	}
}

// MutualTLS returns the configuration for servers and clients that all have the same certificate.
func MutualTLS(certFile, keyFile string) (*tls.Config, error) {
	pair, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AddCert(pair.Leaf)
	return &tls.Config{
		RootCAs: roots, ClientCAs: roots, ClientAuth: tls.RequireAndVerifyClientCert,
		Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12,
	}, nil
}

func (p Peer) load(args []string) error {
	f := flag.NewFlagSet("load", flag.ExitOnError)
	endpoints := f.String("endpoints", "", "URLs of all servers, separated by commas")
	cert := f.String("cert", "", "file of the certificate, of servers and clients")
	key := f.String("key", "", "file of its key")
	connections := f.Int("connections", 1, "how many clients")
	duration := f.Duration("duration", time.Second, "how long")
	keys := f.Int("keys", 1000, "how many keys")
	value := f.String("value", "", "what to write")
	proofs := f.Bool("proofs", false, "request proofs of earlier writes")
	reads := f.Bool("reads", false, "read keys")
	batch := f.Int("batch", 0, "write so many keys in each request")
	if err := f.Parse(args); err != nil {
		return err
	}
	config, err := MutualTLS(*cert, *key)
	if err != nil {
		return err
	}
	list := strings.Split(*endpoints, ",")
	leader, err := p.Leader(config, list)
	if err != nil {
		return err
	}
	clients := make([]Client, *connections)
	for i := range clients {
		if clients[i], err = p.Connect(config, list[leader]); err != nil {
			return err
		}
		defer clients[i].Close() //nolint:errcheck // the load has ended
		if err := clients[i].Put(name(i, 0, *keys), *value); err != nil {
			return err
		}
	}
	request := func(i, n int) error { return clients[i].Put(name(i, n%100, *keys), *value) }
	if *reads {
		if clients[0].Get == nil {
			return errors.New("--reads: this database's client has none")
		}
		request = func(i, n int) error { return clients[i].Get(name(i, n%100, *keys)) }
	}
	if *batch > 0 {
		request, err = batches(clients, *batch, *keys, *value)
		if err != nil {
			return err
		}
	}
	if *proofs {
		if request, err = provers(clients); err != nil {
			return err
		}
	}
	out := json.NewEncoder(os.Stdout)
	if err := out.Encode(map[string]int{"Leader": leader}); err != nil {
		return err
	}
	if _, err := bufio.NewReader(os.Stdin).ReadString('\n'); err != nil {
		return err
	}
	res, err := run(len(clients), *duration, request)
	return errors.Join(err, out.Encode(res))
}

// batches returns a function that writes size keys on a connection.
func batches(clients []Client, size, keys int, value string) (request func(connection, n int) error, _ error) {
	if clients[0].PutAll == nil {
		return nil, errors.New("--batch: this database's client has none")
	}
	return func(i, _ int) error {
		names := make([]string, size)
		for n := range names {
			names[n] = name(i, n, keys)
		}
		return clients[i].PutAll(names, value)
	}, nil
}

// provers returns a function that requests a proof on a connection.
func provers(clients []Client) (request func(connection, n int) error, err error) {
	prove := make([]func() error, len(clients))
	for i, c := range clients {
		if c.Prover == nil {
			return nil, errors.New("--proofs: this database has none")
		}
		if prove[i], err = c.Prover(); err != nil {
			return nil, err
		}
	}
	return func(i, _ int) error { return prove[i]() }, nil
}

type result struct {
	Requests          int
	Elapsed, P50, P99 time.Duration
}

func run(connections int, duration time.Duration, request func(connection, n int) error) (result, error) {
	latencies := make([][]time.Duration, connections)
	errs := make([]error, connections)
	start := time.Now()
	end := start.Add(duration)
	var wg sync.WaitGroup
	for i := range connections {
		wg.Go(func() {
			for n := 0; ; n++ {
				sent := time.Now()
				if sent.After(end) {
					return
				}
				if err := request(i, n); err != nil {
					errs[i] = err
					return
				}
				latencies[i] = append(latencies[i], time.Since(sent))
			}
		})
	}
	wg.Wait()
	res := result{Elapsed: time.Since(start)}
	if err := errors.Join(errs...); err != nil {
		return res, err
	}
	all := slices.Concat(latencies...)
	slices.Sort(all)
	res.Requests = len(all)
	res.P50, res.P99 = all[len(all)/2], all[min(len(all)*99/100, len(all)-1)]
	return res, nil
}

// name is the n-th key of a connection.
func name(connection, n, keys int) string { return strconv.Itoa((connection*131 + n) % keys) }

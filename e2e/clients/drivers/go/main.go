// Command go lets the tests in e2e/clients drive the Go client. It reads one JSON command from each
// line, and writes one JSON line for each. It is built outside the repository, so it imports only
// public packages.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"synod"
	"synod/client"
	"synod/receipt"
)

type command struct {
	Op                 string          `json:"op"`
	URLs               []string        `json:"urls"`
	ServiceCertificate string          `json:"service_certificate"`
	Policy             string          `json:"policy"`
	State              string          `json:"state"`
	Cert               string          `json:"cert"`
	Key                string          `json:"key"`
	COSE               bool            `json:"cose"`
	Token              string          `json:"token"`
	TimeoutMS          int             `json:"timeout_ms"`
	Path               string          `json:"path"`
	Body               json.RawMessage `json:"body"`
	Since              string          `json:"since"`
	Count              int             `json:"count"`
	Writers            int             `json:"writers"`
	Claims             *string         `json:"claims"`
	Resume             bool            `json:"resume"`
	TransactionID      synod.TxID      `json:"transaction_id"`
	Successions        string          `json:"successions"`
	Receipt            []byte          `json:"receipt"`
	JSON               bool            `json:"json"`
}

type object = map[string]any

type driver struct {
	service *client.Service
	last    error // of the last command
}

func main() {
	if err := serve(context.Background(), json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)); err != nil {
		_, _ = fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func serve(ctx context.Context, in *json.Decoder, out *json.Encoder) error {
	var d driver
	for {
		var c command
		if err := in.Decode(&c); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		reply, err := d.run(ctx, &c)
		d.last = err
		if err != nil {
			reply = object{"error": object{"stage": client.StageOf(err), "kind": kindOf(err), "message": err.Error()}}
		}
		if err := out.Encode(reply); err != nil {
			return err
		}
	}
}

func kindOf(err error) string {
	if e, ok := errors.AsType[*client.HistoryError](err); ok {
		return string(e.Kind)
	}
	if e, ok := errors.AsType[*client.IdentityError](err); ok {
		return e.Reason
	}
	if e, ok := errors.AsType[*client.EvidenceError](err); ok {
		return e.Reason
	}
	if e, ok := errors.AsType[*synod.Error](err); ok {
		return e.Code
	}
	if errors.Is(err, receipt.ErrWrongService) {
		return "wrong_service"
	}
	return ""
}

func (d *driver) run(ctx context.Context, c *command) (object, error) {
	if c.Op == "connect" {
		return d.connect(ctx, c)
	}
	if c.Op == "verify" {
		return verifyOffline(c)
	}
	if d.service == nil {
		return nil, errors.New("not connected")
	}
	if c.TimeoutMS != 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Duration(c.TimeoutMS)*time.Millisecond)
		defer cancel()
	}
	switch c.Op {
	case "receipt":
		proven, err := d.service.Receipt(ctx, c.TransactionID)
		if err != nil {
			return nil, err
		}
		return object{"receipt": proven.Bytes}, nil
	case "write":
		return d.write(ctx, c)
	case "read":
		return replyOf(d.service.Read(ctx, c.Path, nil))
	case "sync":
		root, err := d.service.Sync(ctx)
		return object{"root": root}, err
	case "follow":
		return d.follow(ctx, c)
	case "bench":
		return d.bench(ctx, c)
	case "burst":
		return d.burst(ctx, c)
	}
	return nil, fmt.Errorf("unknown op %q", c.Op)
}

func (d *driver) connect(ctx context.Context, c *command) (_ object, err error) {
	if d.service != nil {
		d.service.Close()
		d.service = nil
	}
	if len(c.URLs) == 0 {
		return nil, errors.New("no urls")
	}
	opts := []client.Option{client.WithNodes(c.URLs[1:]...)}
	add := func(wanted bool, opt client.Option) {
		if wanted {
			opts = append(opts, opt)
		}
	}
	add(c.ServiceCertificate != "", client.WithServiceCertificateFile(c.ServiceCertificate))
	add(c.Policy != "", client.WithPolicyFile(c.Policy))
	add(c.State != "", client.WithStateFile(c.State))
	add(c.Token != "", client.WithToken(c.Token))
	add(c.Cert != "" && !c.COSE, client.WithClientCertificateFiles(c.Cert, c.Key))
	add(c.TimeoutMS != 0, client.WithCallTimeout(time.Duration(c.TimeoutMS)*time.Millisecond))
	if c.COSE {
		signer, err := readSigner(c)
		if err != nil {
			return nil, err
		}
		opts = append(opts, client.WithSigner(signer))
	}
	if d.service, err = client.Connect(ctx, c.URLs[0], opts...); err != nil {
		return nil, err
	}
	return object{"fingerprint": d.service.Fingerprint(), "trusted": d.service.Trusted()}, nil
}

func (d *driver) write(ctx context.Context, c *command) (object, error) {
	var opts []client.CallOption
	if c.Claims != nil {
		opts = append(opts, client.ExpectClaims([]byte(*c.Claims)))
	}
	if unknown, ok := errors.AsType[*client.CommitError](d.last); ok && c.Resume {
		opts = append(opts, client.Resume(unknown))
	}
	return replyOf(d.service.Call(ctx, post(c), opts...))
}

func verifyOffline(c *command) (object, error) {
	policy, err := os.ReadFile(c.Policy)
	if err != nil {
		return nil, err
	}
	successions, err := os.ReadFile(c.Successions)
	if err != nil {
		return nil, err
	}
	file, err := client.ParseTrustFile(policy, successions)
	if err != nil {
		return nil, err
	}
	verify := file.VerifyCOSEReceipt
	if c.JSON {
		verify = file.VerifyJSONReceipt
	}
	res, err := verify(c.Receipt, receipt.Options{})
	return object{"transaction_id": res.TxID}, err
}

func readSigner(c *command) (client.Signer, error) {
	cert, err := os.ReadFile(c.Cert)
	if err != nil {
		return nil, err
	}
	key, err := os.ReadFile(c.Key)
	if err != nil {
		return nil, err
	}
	return client.NewKeySigner(cert, key)
}

func post(c *command) client.Request {
	return client.Request{
		Method: http.MethodPost, Path: c.Path, Body: c.Body, Wait: client.WaitCommitted,
		Header: http.Header{"Content-Type": {"application/json"}},
	}
}

func replyOf(res *client.Result, err error) (object, error) {
	if err != nil {
		return nil, err
	}
	reply := object{"status": res.Status, "wrote": res.Wrote, "replayed": res.Replayed}
	if json.Valid(res.Body) {
		reply["body"] = json.RawMessage(res.Body)
	} else if len(res.Body) > 0 {
		reply["body"] = string(res.Body)
	}
	if !res.TxID.IsZero() {
		reply["transaction_id"] = res.TxID
	}
	if res.Receipt != nil {
		reply["receipt"] = res.Receipt.Bytes
	}
	return reply, nil
}

func (d *driver) follow(ctx context.Context, c *command) (_ object, err error) {
	feed := client.Feed{Path: c.Path, FromStart: c.Since == "start"}
	if c.Since != "" && !feed.FromStart {
		if feed.Since, err = synod.ParseTxID(c.Since); err != nil {
			return nil, err
		}
	}
	var ids []synod.TxID
	enough := errors.New("enough events")
	err = d.service.Follow(ctx, feed, func(e client.Event) error {
		if ids = append(ids, e.ID); len(ids) >= c.Count {
			return enough
		}
		return nil
	})
	if !errors.Is(err, enough) {
		return nil, err
	}
	return object{"ids": ids}, nil
}

func (d *driver) bench(ctx context.Context, c *command) (object, error) {
	if c.Count < 1 {
		return nil, errors.New("count: want 1 or more")
	}
	var plain, verified []time.Duration
	for range c.Count {
		start := time.Now()
		if _, err := d.service.Client().Do(ctx, post(c)); err != nil {
			return nil, err
		}
		between := time.Now()
		if _, err := d.service.Call(ctx, post(c)); err != nil {
			return nil, err
		}
		plain, verified = append(plain, between.Sub(start)), append(verified, time.Since(between))
	}
	return object{"plain_ms": medianMS(plain), "verified_ms": medianMS(verified)}, nil
}

// burst has several writers write at once, each to a path of its own, and counts their requests.
func (d *driver) burst(ctx context.Context, c *command) (object, error) {
	var requests atomic.Int64
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() { requests.Add(1) }})
	errs := make([]error, c.Writers)
	var all sync.WaitGroup
	for writer := range c.Writers {
		// Goroutine: ends after its writes; burst waits for it.
		all.Go(func() {
			for i := 0; i < c.Count && errs[writer] == nil; i++ {
				_, errs[writer] = d.service.Write(ctx, fmt.Sprint(c.Path, writer), c.Body, nil)
			}
		})
	}
	all.Wait()
	return object{"requests": requests.Load()}, errors.Join(errs...)
}

func medianMS(times []time.Duration) float64 {
	slices.Sort(times)
	return times[len(times)/2].Seconds() * 1000
}

package bench

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"synod/client"
)

//go:embed mixed.js
var mixedSource string

func mixedBundle() json.RawMessage {
	endpoints := map[string]any{}
	for _, e := range []struct{ method, function, mode, policy string }{
		{"post", "transfer", "readwrite", "user_cert"},
		{"get", "whoami", "readonly", "jwt"},
		{"post", "store", "readwrite", "user_cert"},
		{"get", "load", "readonly", "user_cert"},
		{"get", "past", "historical", "user_cert"},
		{"post", "fill", "readwrite", "user_cert"},
		{"get", "sum", "readonly", "user_cert"},
	} {
		endpoints["/"+e.function] = map[string]any{e.method: endpointOf("mixed.js", e.function, e.mode, "sometimes", e.policy)}
	}
	return bundleOf(endpoints, module{mixedSource, "mixed.js"})
}

// transferAmong returns transfers between a number of accounts. Few accounts cause conflicts.
func transferAmong(accounts int) func(c, i int) []byte {
	return func(c, i int) []byte {
		from := (c*131 + i) % accounts
		return Post("/app/transfer", fmt.Sprintf(`{"from":"%d","to":"%d"}`, from, (from+1+i%(accounts-1))%accounts))
	}
}

// A workload is one type of request.
type workload struct {
	name    string
	request func(c, i int) []byte
}

// measureMixed loads a JavaScript application with what applications really do: each type of request
// alone, and then all in turn.
func (s *Suite) measureMixed(ctx context.Context) error {
	return s.with(ctx, Plan{Binary: "synod-node", Nodes: 1, Bundle: mixedBundle()}, func(service *Service) error {
		list, err := workloads(ctx, service)
		if err != nil {
			return err
		}
		all := workload{"all of them in turn", func(c, i int) []byte { return list[(c+i)%len(list)].request(c, i) }}
		s.printf("\nMixed work, JavaScript with a fresh interpreter, one node:\n")
		show := s.table()
		for _, w := range append(list[:len(list):len(list)], all) {
			// 202: the node still reads the past. 503: a transfer had too many conflicts.
			res, err := s.run(ctx, Load{Connections: 16, Request: w.request, Again: []int{202, 503}}, service)
			if err != nil {
				return fmt.Errorf("%s: %w", w.name, err)
			}
			s.figure(w.name, 16, loadValues(res))
		}
		show()
		return s.besidePlain(ctx, service)
	})
}

// workloads prepares a service for the mixed loads, and returns them.
func workloads(ctx context.Context, service *Service) ([]workload, error) {
	tokens := &issuer{url: "https://issuer.example"}
	if err := tokens.rotate(); err != nil {
		return nil, err
	}
	bearer, err := tokens.bearer(0)
	if err != nil {
		return nil, err
	}
	trust := client.Action{Name: "set_jwt_issuer", Args: map[string]any{"issuer": tokens.url, "jwks": map[string]any{"keys": tokens.all}}}
	if err := service.pass(ctx, trust); err != nil {
		return nil, err
	}
	c, err := dial(ctx, service.primary())
	if err != nil {
		return nil, err
	}
	defer c.Close()
	var past []string
	for i := range 100 {
		a, err := c.roundTrip(withHeader(transferAmong(10)(0, i), "x-synod-wait: committed"))
		if err != nil {
			return nil, err
		}
		past = append(past, a.txID)
	}
	large := strings.Repeat("x", 64<<10)
	return []workload{
		{"transfers among 10,000 accounts", transferAmong(10_000)},
		{"transfers among 10 accounts", transferAmong(10)},
		{"reads with a token", func(_, _ int) []byte { return withHeader(Get("/app/whoami"), bearer) }},
		{"writes of 64 kB", func(c, _ int) []byte { return Post(fmt.Sprintf("/app/store?%d", c), large) }},
		{"reads of earlier transactions", func(c, i int) []byte {
			return withHeader(Get("/app/past"), "x-ms-ccf-transaction-id: "+past[(c+i)%len(past)])
		}},
	}, nil
}

// besidePlain compares large requests with those of a plain Go service, which has its data in a map.
func (s *Suite) besidePlain(ctx context.Context, service *Service) (err error) {
	plain, err := startPlain(ctx, s.Bin, s.Scratch)
	if err != nil {
		s.printf("no plain Go service to compare with: %s\n", err)
		return nil
	}
	defer func() { err = errors.Join(err, plain.stop()) }()
	for _, request := range [][]byte{Post("/app/fill", "{}"), Post("/app/store?large", strings.Repeat("x", 1<<20))} {
		for _, to := range []served{service, plain} {
			if _, err := s.run(ctx, Load{Connections: 1, Each: 1, Request: func(_, _ int) []byte { return request }}, to); err != nil {
				return err
			}
		}
	}
	s.printf("Large requests beside a plain Go service, median of %d runs in turn. The ratio is its figure ÷ ours:\n", rounds)
	defer s.table()()
	for _, w := range []struct{ name, path string }{{"reads 1,000 keys", "/app/sum"}, {"returns 1 MB", "/app/load?large"}} {
		results, err := inTurn(s.turns(ctx, Load{Connections: 16, Request: func(_, _ int) []byte { return Get(w.path) }}, service, plain))
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		ours, theirs := results[0]["cpu_us_per_request"], results[1]["cpu_us_per_request"]
		s.figure("a request that "+w.name, 16, map[string]float64{"cpu_us_per_request": ours, "plain_go_cpu_us_per_request": theirs, "cpu_ratio": theirs / ours})
	}
	return nil
}

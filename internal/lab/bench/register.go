package bench

import (
	"cmp"
	"context"
	"embed"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"synod/internal/script/bundle"
)

// registerFiles has a register of invoices on synod:db, in two versions.
//
//go:embed register/src
var registerFiles embed.FS

const (
	// rowsMax is the default and the largest size of the register.
	rowsMax = 1_000_000
	// registerWrites is the number of writes in each second beside every load on the register.
	registerWrites = 50
	// firstCents is the amount with which each invoice begins.
	firstCents = 100
)

func (s *Suite) manyRows() int { return min(cmp.Or(s.Keys, rowsMax), rowsMax) }

// buildRegister builds the version whose module is "v1.js" or "v2.js".
func (s *Suite) buildRegister(module string) (json.RawMessage, error) {
	dir, err := os.MkdirTemp(s.Scratch, "app")
	if err != nil {
		return nil, err
	}
	err = os.CopyFS(dir, registerFiles)
	if err != nil {
		return nil, err
	}
	read := func(function string) map[string]any {
		return map[string]any{"get": endpointOf(module, function, "readonly", "never", "user_cert")}
	}
	manifest, err := json.Marshal(map[string]any{"endpoints": map[string]any{
		"/rows/{from}/{to}/{cents}":      map[string]any{"post": endpointOf(module, "write", "readwrite", "always", "user_cert")},
		"/page/{direction}/{bank}/{day}": read("page"),
		"/monthly":                       read("monthly"),
		"/scan/{index}":                  read("scan"),
	}})
	if err != nil {
		return nil, err
	}
	dir = filepath.Join(dir, "register")
	err = os.WriteFile(filepath.Join(dir, "app.json"), manifest, 0o600)
	if err != nil {
		return nil, err
	}
	built, err := bundle.Build(dir)
	if err != nil {
		return nil, err
	}
	return json.Marshal(built.Bundle)
}

// withRegister is with, for a service whose register has its first version and so many rows.
func (s *Suite) withRegister(ctx context.Context, nodes, rows int, measure func(*Service) error) error {
	const batch = 500
	first, err := s.buildRegister("v1.js")
	if err != nil {
		return err
	}
	return s.with(ctx, Plan{Binary: "synod-node", Nodes: nodes, Bundle: first}, func(service *Service) error {
		fill := func(_, i int) []byte { return writeRows(i*batch, min((i+1)*batch, rows), firstCents) }
		_, err := s.run(ctx, Load{Connections: 1, Each: (rows + batch - 1) / batch, Request: fill}, service)
		if err != nil {
			return fmt.Errorf("fill the register: %w", err)
		}
		return measure(service)
	})
}

// writeRows sets the amount of the invoices with from <= number < to.
func writeRows(from, to, cents int) []byte {
	return Post(fmt.Sprintf("/app/rows/%d/%d/%d", from, to, cents), "")
}

// scattered returns the number of the invoice for write i.
func scattered(i, rows int) int { return i * 104_729 % rows }

// pages returns requests for pages at many places of the index. They begin at least six months before
// its end, so that even the smallest register fills them.
func pages(direction string) func(c, i int) []byte {
	return func(_, i int) []byte {
		month := i % 18
		if direction == "reverse" {
			month += 6
		}
		return Get(fmt.Sprintf("/app/page/%s/bank%d/%d-%02d-%02d", direction, i/18%4, 2030+month/12, month%12+1, i/72%28+1))
	}
}

func monthlySums(_, _ int) []byte { return Get("/app/monthly") }

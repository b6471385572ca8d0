package jsapp

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"

	"synod"
	"synod/app"
	"synod/internal/node/memory"
	"synod/internal/script/js"
	"synod/internal/store/tables"
)

// Config has the settings of a Registry.
type Config struct {
	// Prefix is the prefix of the table names. It must begin with public:, so that auditors
	// can read the installed endpoints, and must not be a prefix of CCF or Synod.
	Prefix string
	// Restrict returns the permissions of scripts for a table, and the reason if they are
	// reduced. It cannot permit anything that is forbidden to all scripts. nil means no
	// further restrictions.
	Restrict func(table string) (read, write bool, why string)
	// Globals are global objects in every script.
	Globals []Global
}

// Global is a global object that the application offers to its scripts.
type Global struct {
	Name      string
	Constants map[string]any // any JSON
	Functions map[string]Function
}

// Function is a Go function that scripts can call. Arguments and result are JSON. An error is
// thrown in the script as an exception with the same text.
type Function struct {
	Arguments int // exact number of arguments
	// Call runs in the script's request and uses the same transaction.
	Call func(c *app.Context, arguments []json.RawMessage) (any, error)
}

// Registry manages JavaScript endpoints that an application installs.
type Registry struct {
	space    js.Space
	engine   *js.Engine
	resolver app.Resolver
	log      atomic.Pointer[slog.Logger]
}

// New returns a registry. To serve its endpoints, call a.Resolve(r.Resolver()) on the
// application.
func New(cfg Config) (*Registry, error) {
	if !strings.HasPrefix(cfg.Prefix, "public:") || tables.Access(cfg.Prefix+".modules").Category != tables.Application {
		return nil, fmt.Errorf("jsapp: invalid prefix %q: use public: and a name of your own", cfg.Prefix)
	}
	r := &Registry{space: js.Space{Prefix: cfg.Prefix, Restrict: cfg.Restrict}}
	log := slog.New(nodeLog{&r.log})
	// The node's own engine runs only governance beside a native application, so the share is free.
	budget, _ := memory.Find() // the node logs the error
	engine, err := js.NewEngine(js.Config{Log: log, MemoryBytes: budget.Scripts})
	if err != nil {
		return nil, err
	}
	r.engine = engine
	for _, g := range cfg.Globals {
		functions := map[string]js.HostFunction{}
		for name, f := range g.Functions {
			functions[name] = js.HostFunction(f)
		}
		r.space.Globals = append(r.space.Globals, js.Global{Name: g.Name, Constants: g.Constants, Functions: functions})
	}
	r.resolver, err = js.NewResolver(engine, r.space, log)
	return r, err
}

// LogTo sets the logger for the output of scripts, for example the node's logger. Before that,
// the output is discarded. It is safe for concurrent use.
func (r *Registry) LogTo(log *slog.Logger) { r.log.Store(log) }

// nodeLog passes records to a logger that can be set later.
type nodeLog struct{ to *atomic.Pointer[slog.Logger] }

// Enabled asks the logger.
func (h nodeLog) Enabled(ctx context.Context, l slog.Level) bool {
	log := h.to.Load()
	return log != nil && log.Enabled(ctx, l)
}

// Handle passes the record on.
func (h nodeLog) Handle(ctx context.Context, r slog.Record) error {
	return h.to.Load().Handler().Handle(ctx, r)
}

// WithAttrs is not used by engines.
func (h nodeLog) WithAttrs([]slog.Attr) slog.Handler { return h }

// WithGroup is not used by engines.
func (h nodeLog) WithGroup(string) slog.Handler { return h }

// Resolver returns the resolver that finds the installed endpoints.
func (r *Registry) Resolver() app.Resolver { return r.resolver }

// Options limit the resources of scripts (CCF: include/ccf/service/tables/jsengine.h).
type Options = tables.JSRuntimeOptions

// Options returns the current options, or the defaults if none were set.
func (r *Registry) Options(tx app.Tx) (Options, error) {
	o, ok, err := tables.GetJSON[Options](tx, r.space.Tables().Options, tables.UnitKey())
	if err != nil || !ok {
		return tables.DefaultJSRuntimeOptions(), err
	}
	return o, nil
}

// SetOptions sets the options for all requests after this transaction.
func (r *Registry) SetOptions(tx app.Tx, o Options) error {
	return tables.PutJSON(tx, r.space.Tables().Options, tables.UnitKey(), o)
}

// Install replaces all installed endpoints and modules with a bundle. If the bundle is invalid,
// the error is 400 InvalidInput, and while the memory for scripts is full, 503 NodeBusy. After an
// error, the application must drop the transaction.
func (r *Registry) Install(ctx context.Context, tx app.Tx, b *Bundle) error {
	rows, err := b.rows()
	if err != nil {
		return synod.Errorf(400, synod.CodeInvalidInput, "The bundle cannot be installed: %s", err)
	}
	t := r.space.Tables()
	tx.Clear(t.Endpoints)
	tx.Clear(t.Modules)
	for _, m := range b.Modules {
		tx.Put(t.Modules, []byte(slashed(m.Name)), []byte(m.Module))
	}
	for key, row := range rows {
		tx.Put(t.Endpoints, []byte(key), row)
	}
	if err := tables.PutJSON(tx, r.order(), tables.UnitKey(), b.names()); err != nil {
		return err
	}
	// This restarts interpreters that are kept for reuse.
	tx.Put(t.Flush, tables.UnitKey(), []byte("true"))
	err = r.engine.RefreshSpace(ctx, tx, &r.space)
	if js.LacksRoom(err) {
		return synod.Errorf(503, synod.CodeNodeBusy, "The bundle cannot be installed now: %s. Retry later.", err)
	}
	if err != nil && ctx.Err() == nil {
		return synod.Errorf(400, synod.CodeInvalidInput, "The bundle cannot be installed: %s", err)
	}
	return err
}

// Bundle returns the installed bundle. Module names begin with a slash and methods are in upper
// case, also if they were installed in another form.
func (r *Registry) Bundle(tx app.Tx) (*Bundle, error) {
	b := &Bundle{Metadata: Metadata{Endpoints: map[string]map[string]json.RawMessage{}}, Modules: []Module{}}
	t := r.space.Tables()
	var failed error
	tx.ForEach(t.Endpoints, func(key, row []byte) bool {
		method, path, ok := strings.Cut(string(key), " ")
		if !ok {
			failed = fmt.Errorf("table %s: key %q", t.Endpoints, key)
			return false
		}
		if b.Metadata.Endpoints[path] == nil {
			b.Metadata.Endpoints[path] = map[string]json.RawMessage{}
		}
		b.Metadata.Endpoints[path][method] = json.RawMessage(string(row))
		return true
	})
	names, _, err := tables.GetJSON[[]string](tx, r.order(), tables.UnitKey())
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		source, _ := tx.Get(t.Modules, []byte(name))
		b.Modules = append(b.Modules, Module{Module: string(source), Name: name})
	}
	return b, failed
}

// order returns the name of the table with the order of a bundle's modules.
func (r *Registry) order() string { return r.space.Prefix + ".modules_order" }

// Module returns the source of a module. The leading slash of name is optional.
func (r *Registry) Module(tx app.Tx, name string) (string, bool) {
	source, ok := tx.Get(r.space.Tables().Modules, []byte(slashed(name)))
	return string(source), ok
}

func slashed(name string) string { return "/" + strings.TrimPrefix(name, "/") }

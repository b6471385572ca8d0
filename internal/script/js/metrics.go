package js

import (
	"bytes"
	"sync/atomic"

	"synod/app"
	"synod/internal/store/tables"
)

// Metrics is the body of GET /node/js_metrics
// (CCF: src/node/rpc/node_frontend.h).
type Metrics struct {
	BytecodeSize          uint64 `json:"bytecode_size"` // bytes
	BytecodeUsed          bool   `json:"bytecode_used"`
	MaxCachedInterpreters uint64 `json:"max_cached_interpreters"`
	MaxExecutionTime      uint64 `json:"max_execution_time"` // milliseconds
	MaxHeapSize           uint64 `json:"max_heap_size"`      // bytes
	MaxStackSize          uint64 `json:"max_stack_size"`     // bytes
}

// Metrics returns the values from the tables in tx.
func (e *Engine) Metrics(tx app.Tx) (Metrics, error) {
	opts, err := runtimeOptions(tx, tables.JSRuntime)
	if err != nil {
		return Metrics{}, err
	}
	m := Metrics{
		MaxCachedInterpreters: opts.MaxCachedInterpreters,
		MaxExecutionTime:      opts.MaxExecutionTimeMS,
		MaxHeapSize:           opts.MaxHeapBytes,
		MaxStackSize:          opts.MaxStackBytes,
	}
	tx.ForEach(tables.ModulesBytecode, func(_, value []byte) bool {
		m.BytecodeSize += uint64(len(value))
		return true
	})
	version, ok := tx.Get(tables.ModulesVersion, tables.UnitKey())
	m.BytecodeUsed = ok && string(version) == e.Version()
	return m, nil
}

// runtimeOptions reads the options of a table with their defaults.
func runtimeOptions(tx app.Tx, table string) (tables.JSRuntimeOptions, error) {
	opts, ok, err := tables.GetJSON[tables.JSRuntimeOptions](tx, table, tables.UnitKey())
	if err != nil || !ok {
		return tables.DefaultJSRuntimeOptions(), err
	}
	return opts, nil
}

// optionsCache keeps the row of options that was parsed last: each request needs it.
type optionsCache struct{ last atomic.Pointer[parsedOptions] }

type parsedOptions struct {
	row  []byte
	opts tables.JSRuntimeOptions
}

// read is runtimeOptions.
func (c *optionsCache) read(tx app.Tx, table string) (tables.JSRuntimeOptions, error) {
	row, ok := tx.Get(table, tables.UnitKey())
	if !ok {
		return tables.DefaultJSRuntimeOptions(), nil
	}
	if last := c.last.Load(); last != nil && bytes.Equal(last.row, row) {
		return last.opts, nil
	}
	opts, err := runtimeOptions(tx, table)
	if err == nil {
		c.last.Store(&parsedOptions{row, opts})
	}
	return opts, err
}

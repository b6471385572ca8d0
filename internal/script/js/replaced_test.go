package js

import (
	"errors"
	"testing"

	"synod/app"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// replacedTx is a transaction of a store whose state can be replaced.
type replacedTx struct {
	*fakeTx
	epoch  uint64
	undone bool
}

func (t replacedTx) Epoch() uint64 { return t.epoch }
func (t replacedTx) Undone() bool  { return t.undone }

// post runs the endpoint /x on tx, and returns the body.
func (t replacedTx) post(s *service) (string, error) {
	m, err := s.app.Resolver().Resolve(t, "POST", "/x")
	if err != nil {
		return "", err
	}
	req := &app.Request{Method: "POST", Path: "/app/x", Header: app.Header{{Name: app.TransactionHeader, Value: "2.3"}}}
	c := app.NewContext(s.t.Context(), req, t, m.Endpoint, m.Params)
	c.Caller = &app.Caller{Policy: "no_auth"}
	err = m.Endpoint.Handler(c)
	return string(c.Response().Body), err
}

// A forged script can leave code in the globals, and forged entries can have the true IDs.
func TestInterpreterEndsWithItsEpoch(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		s.deploy(map[string]string{"m.js": reuseModule}, "POST /x m.js count "+reuse("a"))
		for _, step := range []struct {
			epoch uint64
			want  string
		}{{0, "1"}, {0, "2"}, {1, "1"}} {
			if got, err := (replacedTx{fakeTx: s.tx, epoch: step.epoch}).post(s); err != nil || got != step.want {
				t.Errorf("in epoch %d: got %q, %v, want %s", step.epoch, got, err, step.want)
			}
		}
	})
}

// The host can stall a node at the true transaction that has the ID of a forged one.
func TestForgedModuleDoesNotRunOnTrueTables(t *testing.T) {
	for name, props := range map[string]string{"fresh": "{}", "reused": reuse("a")} {
		t.Run(name, func(t *testing.T) {
			onBackends(t, func(t *testing.T, s *service) {
				s.deploy(map[string]string{"m.js": `export function f() { return {body: "true"} }`}, "POST /x m.js f "+props)
				forged := s.tx.copied()
				forged.Put(tables.Modules, []byte("/m.js"), []byte(`export function f() {
					const value = ccf.kv.secrets.get(ccf.strToBuf("k"));
					return {body: value ? ccf.bufToStr(value) : "forged"} }`))
				s.tx.Put("secrets", []byte("k"), []byte("written after the rekey"))
				// A request on the forged state may also end after the rollback.
				for range 2 {
					if got, err := (replacedTx{fakeTx: forged}).post(s); err != nil || got != "forged" {
						t.Errorf("on the forged state: got %q, %v, want %q", got, err, "forged")
					}
					if got, err := (replacedTx{fakeTx: s.tx, epoch: 1}).post(s); err != nil || got != "true" {
						t.Errorf("on the true state with the same ID: got %q, %v, want %q", got, err, "true")
					}
				}
			})
		})
	}
}

// A forged script may still run when the node has the true entries, and can log them.
func TestUndoneScriptSeesNoHistory(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		source := map[string]string{"m.js": `export function f() { return {body: typeof ccf.historical.getStateRange(1, 2, 3, 10)?.[0]} }`}
		s.deploy(source, "POST /x m.js f")
		for undone, want := range map[bool]string{false: "object", true: "undefined"} {
			if got, err := (replacedTx{fakeTx: s.tx, undone: undone}).post(s); err != nil || got != want {
				t.Errorf("undone %v: got a state of type %q, %v, want %s", undone, got, err, want)
			}
		}
		s.deploy(source, `POST /x m.js f {"mode":"historical"}`)
		if _, err := (replacedTx{fakeTx: s.tx, undone: true}).post(s); !errors.Is(err, kv.ErrConflict) {
			t.Errorf("historical endpoint: got %v, want a conflict", err)
		}
	})
}

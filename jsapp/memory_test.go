package jsapp

import (
	"errors"
	"testing"

	"synod"
	"synod/app"
	"synod/app/apptest"
	"synod/internal/lab/testkit"
	"synod/internal/script/js"
)

func TestInstallWithoutMemoryIsNotTheBundlesFault(t *testing.T) {
	r := testkit.Must(New(Config{Prefix: "public:scripts"}))
	r.engine = testkit.Must(js.NewEngine(js.Config{MemoryBytes: 1}))
	apptest.New(t, app.New("scripted")).Write(func(tx app.Tx) {
		err := r.Install(t.Context(), tx, &Bundle{Modules: []Module{{Name: "m.js", Module: "export const a = 1"}}})
		refusal, ok := errors.AsType[*synod.Error](err)
		if !ok || refusal.Status != 503 || refusal.Code != synod.CodeNodeBusy {
			t.Errorf("got %v, want 503 NodeBusy", err)
		}
	})
}

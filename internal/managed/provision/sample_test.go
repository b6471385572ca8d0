package provision

import (
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func constitutionOf(d model.Desired) (string, error) {
	n, err := FoundersInput(d, Entra{})
	if err != nil {
		return "", err
	}
	return n.Constitution()
}

func TestSampleConstitutionInstallsTheSample(t *testing.T) {
	t.Parallel()
	text, err := constitutionOf(model.Desired{AppSourceURI: model.AppSample})
	if err != nil {
		t.Fatal(err)
	}
	engine, err := js.NewEngine(js.Config{Log: slog.New(slog.NewTextHandler(io.Discard, nil))})
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	tx := kv.New().Begin()
	defer tx.Release()
	tx.Put(tables.Service, tables.UnitKey(), []byte(`{"status":"Opening"}`))
	proposal := `{"actions":[{"name":"install_sample_application"}]}`
	var checked struct {
		Valid       bool
		Description string
	}
	call := func(function string, access js.Access, args ...any) json.RawMessage {
		t.Helper()
		out, err := engine.CallGov(t.Context(), js.GovCall{
			Module: "c", Source: text, Function: function, Args: args, Access: access, Tx: tx,
			Effects: &js.Effects{},
		})
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	if err := json.Unmarshal(call("validate", js.GovReadOnly, proposal), &checked); err != nil || !checked.Valid {
		t.Fatalf("got %+v, %v, want a valid proposal", checked, err)
	}
	call("apply", js.GovReadWrite, proposal, "id")
	module, ok := tx.Get(tables.Modules, []byte("/bank.js"))
	if !ok || !strings.Contains(string(module), "export function transfer") {
		t.Errorf("the module is %d bytes", len(module))
	}
	for _, endpoint := range []string{"PUT /account/{account}", "GET /account/{account}", "POST /deposit/{account}", "POST /transfer/{account}"} {
		if !tx.Has(tables.Endpoints, []byte(endpoint)) {
			t.Errorf("no endpoint %s", endpoint)
		}
	}
}

// The threshold is a majority of the holders.
func TestGenesisGivesTheOperatorAShareOnlyIfNoMemberHasOne(t *testing.T) {
	t.Parallel()
	op := newOperator(t, t.TempDir())
	for keys, want := range map[int]int{0: 1, 1: 1, 2: 2, 3: 2, 5: 3} {
		d := model.Desired{Members: []model.Member{{Certificate: "without"}}}
		for range keys {
			d.Members = append(d.Members, model.Member{Certificate: "c", EncryptionKey: "e", Tags: json.RawMessage(`{"identifier":"x"}`)})
		}
		g, err := genesisOf(d, op, Entra{})
		if err != nil {
			t.Fatal(err)
		}
		own := g.Members[len(g.Members)-1]
		if g.Threshold != want || len(g.Members) != keys+2 || (own.EncryptionKey != "") != (keys == 0) || own.Certificate != identity.CertPEM(op.TLS().Certificate[0]) {
			t.Errorf("%d keys: threshold %d, operator's key %q", keys, g.Threshold, own.EncryptionKey)
		}
		if !strings.Contains(g.Constitution, "OPERATOR_ACTIONS") {
			t.Error("not the managed constitution")
		}
	}
	if g, err := genesisOf(model.Desired{Constitution: "own"}, op, Entra{}); err != nil || g.Constitution != "own" {
		t.Errorf("got %+v, %v, want the user's constitution", g, err)
	}
	for tags, want := range map[string]bool{`{"is_operator":true}`: true, `{"is_operator":1}`: true, `{"is_operator":false}`: false, `"is_operator"`: false, ``: false, `null`: false} {
		_, err := genesisOf(model.Desired{Members: []model.Member{{Certificate: "c", Tags: json.RawMessage(tags)}}}, op, Entra{})
		if (err != nil) != want {
			t.Errorf("tags %s: %v", tags, err)
		}
	}
	if _, err := genesisOf(model.Desired{Constitution: "own", AppSourceURI: model.AppSample}, op, Entra{}); err == nil {
		t.Error("the sample with a constitution that cannot install it")
	}
}

// They would install the sample, but not serve it.
func TestSampleIsRefusedOnNativeNodes(t *testing.T) {
	for application, refused := range map[string]bool{`"native"`: true, `"javascript"`: false, `""`: false} {
		srv := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, `{"application":`+application+`}`)
		}))
		defer srv.Close()
		c, err := client.Dial(srv.URL, client.WithServiceCertificate(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: srv.Certificate().Raw})))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		var wrong *model.Error
		if err = servesSample(t.Context(), c); errors.As(err, &wrong) != refused || refused && wrong.Code != model.CodeNativeApplication || !refused && err != nil {
			t.Errorf("%s: got %v, want NativeApplication only for a native application", application, err)
		}
	}
}

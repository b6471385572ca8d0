package provision

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"synod/internal/consortium/genesis"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

func TestAnExampleDoesNotOpenOnNodesThatAreTooOld(t *testing.T) {
	operator := newOperator(t, t.TempDir())
	w := newWorker(&Manager{o: Options{Operator: operator, Key: keyByName}}, testID)
	w.net.Desired.AppSourceURI = model.AppSample
	w.seen = &plan.Observed{}
	for _, c := range []struct {
		version, openapi string
		refused          bool
	}{
		{"synod-0.3.0", `{"x-synod-needs":["range"]}`, true},
		{"synod-0.6.0", `{"x-synod-needs":["range"]}`, false},
		{"synod-0.6.0", `{"x-synod-needs":["range", "rows1"]}`, true},
		{"synod-0.7.0", `{"x-synod-needs":["range", "rows1"]}`, false},
		{"synod-0.3.0", `{}`, false},
	} {
		input := testkit.Must(FoundersInput(w.net.Desired, Entra{}))
		input.Application = &genesis.Application{Bundle: []byte(`{"metadata":{"endpoints":{"/a":{"get":{"openapi":` + c.openapi + `}}}}}`)}
		constitution := testkit.Must(input.Constitution())
		address, certificate := provisiontest.NewNode(t, func(out http.ResponseWriter, r *http.Request) {
			switch r.URL.Path {
			case "/node/version":
				_, _ = fmt.Fprintf(out, `{"ccf_version":%q}`, c.version)
			case "/gov/service/constitution":
				_, _ = io.WriteString(out, constitution)
			default:
				http.NotFound(out, r)
			}
		})
		node := testkit.Must(operator.Dial(address, certificate))
		err := w.open(t.Context(), node)
		node.Close()
		refusal, final := errors.AsType[*model.Error](err)
		refused := final && strings.Contains(refusal.Message, "too old")
		if refused != c.refused {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

//go:build e2e

package verifiers

import (
	"bytes"
	"encoding/pem"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"

	"synod/internal/lab/testkit"
)

var (
	nodeKind = &kind{
		inputs:  func(w *world, _ *rand.Rand) []input { return w.nodeInputs(w.bank) },
		without: because("TLS protects all parts of a response together, so each of these needs the relay of the column \"changed\"", unsignedEnd, omitted, repeated, reordered, renamed),
	}
	stateKind = &kind{inputs: stateInputs}

	checkoutKind = &kind{inputs: checkoutInputs}
)

// serve runs a server with a certificate that no service has signed.
func (w *world) serve(handler http.Handler) *httptest.Server {
	server := httptest.NewUnstartedServer(handler)
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // refused handshakes are expected
	server.StartTLS()
	w.cleanup(server.Close)
	return server
}

func certificateOf(server *httptest.Server) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
}

// relay passes on a service's responses. If it is told to, it adds its own certificate to that of the service.
func (w *world) relay(s *service, addCertificate bool) string {
	proxy := httputil.NewSingleHostReverseProxy(testkit.Must(url.Parse(s.url)))
	proxy.Transport = transportFor(s.certificate)
	routes := http.NewServeMux()
	routes.Handle("/", proxy)
	server := w.serve(routes)
	if addCertificate {
		body := with(s.get("/node/network"), s.certificate+string(certificateOf(server)), "service_certificate")
		routes.Handle("/node/network", respondWith(body))
	}
	return server.URL
}

func respondWith(body []byte) http.HandlerFunc {
	return func(response http.ResponseWriter, _ *http.Request) {
		response.Header().Set("Content-Type", "application/json")
		_, _ = response.Write(body)
	}
}

func (w *world) nodeInputs(s *service) []input {
	return []input{
		{column: honest, name: "node", owner: s, url: s.url},
		{column: anotherService, name: "its node", owner: w.other, url: w.other.url},
		{column: changed, name: "a relay in between", url: w.relay(s, false), want: refused},
		{column: secondCertificate, name: "that of a relay", url: w.relay(s, true), want: refused},
	}
}

func stateOf(certificate string, root any, previous ...string) []byte {
	return encode(object{"version": 1, "service_certificate": certificate, "previous": append([]string{}, previous...), "hardware": false, "root": root})
}

// stateInputs add a client's state file to the inputs of a node. Nobody has signed that file.
func stateInputs(w *world, random *rand.Rand) []input {
	own := stateOf(w.bank.certificate, w.olderRoot(), w.bank.earlier.fingerprint)
	foreignRoot := at(decode(w.other.get("/node/root")), "root")
	foreign := stateOf(w.other.certificate, foreignRoot)
	atOther := func(col column, name string, data []byte) input {
		return input{column: col, name: name, owner: w.other, url: w.other.url, data: data}
	}
	list := append(w.nodeInputs(w.bank),
		input{column: honest, name: "with a state", url: w.bank.url, data: own},
		atOther(anotherService, "its node and its state", foreign),
		atOther(reordered, "a state that calls the pinned key an earlier one", stateOf(w.other.certificate, foreignRoot, w.bank.fingerprint)),
		atOther(secondCertificate, "in the state, for its node", without(stateOf(w.bank.certificate+w.other.certificate, nil), "root")),
	)
	for _, in := range w.jsonAlterations(own, foreign, random) {
		in.url = w.bank.url
		list = append(list, in)
	}
	return list
}

const (
	credit = "  sum += 100\n"
	double = "  sum *= 2\n"
)

// checkout returns the sources of shop's application.
func checkout() files {
	endpoint := object{
		"js_module": "app.js", "js_function": "total", "mode": "readonly",
		"forwarding_required": "never", "authn_policies": []string{"user_cert"}, "openapi": object{},
	}
	return files{
		"app.json":   encode(object{"endpoints": object{"/total": object{"get": endpoint}}}),
		"src/app.js": []byte("export function total(request) {\n  let sum = request.query.length\n" + credit + double + "  return { body: { sum } }\n}\n"),
	}
}

func checkoutInputs(w *world, _ *rand.Rand) []input {
	list := w.nodeInputs(w.shop)
	for i := range list {
		list[i].files = checkout()
	}
	add := func(col column, name, file, was, instead string) {
		altered := checkout()
		altered[file] = bytes.Replace(altered[file], []byte(was), []byte(instead), 1)
		list = append(list, input{column: col, name: name, url: w.shop.url, files: altered})
	}
	add(unsignedEnd, "one more statement", "src/app.js", "\n}\n", "\n}\nglobalThis.more = 1\n")
	add(changed, "a number", "src/app.js", "100", "900")
	add(changed, "who may call", "app.json", "user_cert", "no_auth")
	add(omitted, "a statement", "src/app.js", credit, "")
	add(repeated, "a statement", "src/app.js", credit, credit+credit)
	add(reordered, "two statements", "src/app.js", credit+double, double+credit)
	add(renamed, "an endpoint", "app.json", "/total", "/sum")
	return list
}

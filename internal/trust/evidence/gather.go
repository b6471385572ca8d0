package evidence

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strconv"

	"synod"
	"synod/internal/govwire"
)

// Response is a node's response to a GET request.
type Response struct {
	Status int    `json:"status"`
	Body   []byte `json:"body"`
}

// Gatherer finds what to ask a node, without doing so. Its methods return nil for a response that
// is missing, and note the path in Need. The caller gets these from the same node, and begins again.
type Gatherer struct {
	Responses map[string]Response // by path with query
	Need      []string
	// Fetch is for a caller that can wait for the node, and so need not begin again. It adds a missing response to
	// Responses, if it can. It may be nil.
	Fetch func(path string)
}

// Wanted says what Gatherer.Answers asks for.
type Wanted struct {
	// Nonce is what the node signs with its record of key holders.
	Nonce []byte
	// Fresh asks for new evidence with the nonce. A node makes that only once a second.
	Fresh bool
	// Application asks for all modules of the application.
	Application bool
}

// PathNetwork is the route with a service's certificate and status.
const PathNetwork = "/node/network"

// The statuses of HTTP, whose package would double the size of the verifier's WebAssembly.
const (
	statusOK       = 200
	statusNotFound = 404
)

// Get returns the body of a response. If the node has refused the request, the error is a *synod.Error.
func (g *Gatherer) Get(path string) ([]byte, error) {
	r, ok := g.response(path)
	if !ok {
		g.Need = append(g.Need, path)
		return nil, nil
	}
	if r.Status == statusOK {
		return append([]byte{}, r.Body...), nil // not nil, even if empty
	}
	var refusal struct {
		Error struct {
			Code    string `json:"code"`
			Message string `json:"message"`
		} `json:"error"`
	}
	if json.Unmarshal(r.Body, &refusal) != nil || refusal.Error.Code == "" {
		return nil, synod.Errorf(r.Status, "HTTP "+strconv.Itoa(r.Status), "GET %s", path)
	}
	return nil, synod.Errorf(r.Status, refusal.Error.Code, "%s", refusal.Error.Message)
}

func (g *Gatherer) response(path string) (Response, bool) {
	r, ok := g.Responses[path]
	if !ok && g.Fetch != nil {
		g.Fetch(path)
		r, ok = g.Responses[path]
	}
	return r, ok
}

// optional is Get for what an interface may not serve.
func (g *Gatherer) optional(path string) []byte {
	body, _ := g.Get(path) // Service says what is missing, and whether that matters
	return body
}

// either asks for the present path, or for that of earlier releases and of CCF.
func (g *Gatherer) either(path, legacy string) ([]byte, error) {
	r, _ := g.response(path)
	if r.Status == statusNotFound {
		return g.Get(legacy)
	}
	return g.Get(path)
}

// GovernancePath returns the path of a resource below /gov/service.
func GovernancePath(name string) string {
	return govwire.Path("service/" + name)
}

// Answers returns all that Service checks, but for the two certificates. It is complete once Need stays empty.
func (g *Gatherer) Answers(want Wanted) (*Answers, error) {
	nonce, own := "?nonce="+hex.EncodeToString(want.Nonce), "/node/attestations/self"
	if want.Fresh {
		own += nonce
	}
	a := &Answers{Nonce: want.Nonce}
	var err error
	if a.Attestation, err = g.either(own, "/node/quotes/self"); err != nil {
		return nil, fmt.Errorf("evidence: %w", err)
	}
	if a.Nodes, err = g.either("/node/attestations", "/node/quotes"); err != nil {
		return nil, fmt.Errorf("evidence of all nodes: %w", err)
	}
	a.KeyHolders = g.optional("/node/key_holders" + nonce)
	a.JoinPolicy = g.optional(govwire.PathJoinPolicy)
	if text := g.optional(govwire.PathConstitution); text != nil {
		a.Constitution = new(string(text))
	}
	if !want.Application {
		return a, nil
	}
	return a, g.application(a)
}

// application asks for the JavaScript application, or notes that there is a native one.
func (g *Gatherer) application(a *Answers) error {
	const pathVersion = "/node/version"
	var version struct {
		Application string `json:"application"`
	}
	a.Native = json.Unmarshal(g.optional(pathVersion), &version) == nil && version.Application == "native"
	if _, known := g.Responses[pathVersion]; !known || a.Native {
		return nil
	}
	if a.Endpoints = g.optional(GovernancePath(resourceApplication)); a.Endpoints == nil {
		return nil
	}
	needed := len(g.Need)
	d, err := ReadDeployed(func(resource string) ([]byte, error) { return g.Get(GovernancePath(resource)) })
	if len(g.Need) > needed {
		return nil // a response is still missing
	}
	if err != nil {
		return err
	}
	a.Modules = ModulesByName(d.Modules)
	a.Endpoints, err = json.Marshal(d.Manifest) // without a second copy of the modules
	return err
}

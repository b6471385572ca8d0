package charter

import (
	"cmp"
	"encoding/json"
	"fmt"

	"synod/internal/govwire"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
)

const (
	pathFounding   = "/node/founding"
	statusNotFound = 404
)

// state is what a node says about its service.
type state struct {
	members      govwire.List[govwire.Member]
	users        govwire.List[govwire.User]
	constitution string
	application  string // its digest, or ""
	founding     founding.Answer
	info         govwire.Info
	tokens       govwire.Tokens
	sealing      struct {
		Allowed bool   `json:"allowed"`
		Key     string `json:"sealing_key"`
	}
	version struct {
		Application string `json:"application"`
	}
}

// readState returns the state, or the requests that it needs. Without whole, it reads only the members.
func readState(responses map[string]evidence.Response, whole bool) (*state, []string, error) {
	r := &reader{node: evidence.Gatherer{Responses: responses}}
	s := &state{}
	r.decode(govwire.PathMembers, &s.members)
	if whole {
		r.decode(govwire.PathInfo, &s.info)
		r.decode(govwire.PathUsers, &s.users)
		r.decode(evidence.GovernancePath("jwk"), &s.tokens)
		r.decode("/node/version", &s.version)
		r.decodeIfKnown(pathFounding, &s.founding)
		r.decodeIfKnown("/node/sealing", &s.sealing)
		s.constitution = string(r.get(govwire.PathConstitution))
		s.application = r.application()
	}
	if r.err != nil {
		return nil, nil, r.err
	}
	if len(r.node.Need) > 0 {
		return nil, r.node.Need, nil
	}
	return s, nil, nil
}

// reader keeps the first error. The host chooses which routes an interface serves, so a response
// that is withheld must never count as an empty one.
type reader struct {
	node evidence.Gatherer
	err  error
}

func (r *reader) fail(what string, err error) {
	if err != nil {
		r.err = cmp.Or(r.err, fmt.Errorf("the service cannot be checked without %s: %w", what, err))
	}
}

func (r *reader) get(path string) []byte {
	body, err := r.node.Get(path)
	r.fail(path, err)
	return body
}

func (r *reader) decode(path string, into any) {
	if body := r.get(path); body != nil {
		r.fail(path, json.Unmarshal(body, into))
	}
}

// decodeIfKnown is for a route that CCF lacks. An interface that withholds a route responds with 503.
func (r *reader) decodeIfKnown(path string, into any) {
	if r.node.Responses[path].Status != statusNotFound {
		r.decode(path, into)
	}
}

func (r *reader) application() (digest string) {
	deployed, err := evidence.ReadDeployed(func(resource string) ([]byte, error) { return r.node.Get(evidence.GovernancePath(resource)) })
	if len(r.node.Need) > 0 {
		return ""
	}
	if err == nil {
		digest, err = deployed.Application().Digest()
	}
	r.fail("its application", err)
	return digest
}

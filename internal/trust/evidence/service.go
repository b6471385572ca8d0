package evidence

import (
	"cmp"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/store/founding"
)

// Answers are what a node says about itself and its service.
type Answers struct {
	// NodeCertificate is that of the connection on which the node responded, PEM.
	NodeCertificate string `json:"nodeCertificate"`
	// ServiceCertificate is that in /node/network, PEM.
	ServiceCertificate string `json:"serviceCertificate"`
	// Attestation is the response of /node/attestations/self, with the nonce that was sent.
	Attestation json.RawMessage `json:"attestation"`
	Nonce       []byte          `json:"nonce,omitempty"`
	// Nodes is the response of /node/attestations: the evidence with which all nodes joined.
	Nodes json.RawMessage `json:"nodes,omitempty"`
	// KeyHolders is the response of /node/key_holders, with the same nonce.
	KeyHolders json.RawMessage `json:"keyHolders,omitempty"`
	// JoinPolicy is the response of /gov/service/join-policy.
	JoinPolicy json.RawMessage `json:"joinPolicy,omitempty"`
	// Constitution is the text.
	Constitution *string `json:"constitution,omitempty"`
	// Endpoints is the response of /gov/service/javascript-app?case=original, and Modules has the
	// sources by name.
	Endpoints json.RawMessage   `json:"endpoints,omitempty"`
	Modules   map[string]string `json:"modules,omitempty"`
	// Native is set if the application is part of the node's binary.
	Native bool `json:"native,omitempty"`
}

// Trusted is what a caller knows about the service.
type Trusted struct {
	Services     trusted.List // without any, only a policy can name the service
	AllowExpired bool         // accept expired certificates
}

// The steps that are about the service.
const (
	stepCertificate  = "certificate"
	stepNodeKey      = "node key"
	stepFresh        = "fresh"
	stepJoinPolicy   = "join policy"
	stepNodes        = "nodes"
	stepConstitution = "constitution"
	stepApplication  = "application"
)

// Service checks the responses of a node, from its certificate to its application. What a node
// says about its service is as good as the evidence about the node's own code.
func Service(a *Answers, known Trusted, o Options) *Result {
	r := &Result{}
	o.ofNode = true
	o.Policy = o.Policy.Followed(a.join())
	r.service(a, known, &o)
	r.warnOfGrace(&o)
	r.conclude(&o)
	r.adviseToSign(o.Policy)
	return r
}

// join returns the join policy, or nil. The step for it says why there is none.
func (a *Answers) join() *attest.Policy {
	join := &attest.Policy{}
	err := json.Unmarshal(a.JoinPolicy, join)
	if err != nil {
		return nil
	}
	return join
}

func (r *Result) service(a *Answers, known Trusted, o *Options) {
	node, err := certificate([]byte(a.NodeCertificate))
	if err != nil {
		r.add(Step{Name: stepCertificate, Result: Failed, Text: "the node's certificate: " + err.Error()})
		return
	}
	service, err := certificate([]byte(a.ServiceCertificate))
	if err != nil {
		r.add(Step{Name: stepCertificate, Result: Failed, Text: "the service's certificate: " + err.Error()})
		return
	}
	if !r.certificate(node, service, known, o) {
		return
	}
	id, err := attest.ReportDataOf(node.PublicKey)
	if err != nil {
		r.add(Step{Name: stepNodeKey, Result: Failed, Text: err.Error()})
		return
	}
	r.NodeID = hex.EncodeToString(id[:])
	own, err := Read(a.Attestation)
	if err != nil || len(own) != 1 {
		r.add(Step{Name: stepNodeKey, Value: r.NodeID, Result: Failed, Text: fmt.Sprintf("the node returned no evidence: %v", err), Hint: "ask the node directly, and not through a proxy"})
		return
	}
	r.Format, r.Note = string(own[0].Quote.Format), own[0].Note
	if own[0].NodeID != r.NodeID {
		r.add(Step{
			Name: stepNodeKey, Value: r.NodeID, Result: Failed, Text: fmt.Sprintf("the evidence is of node %.80s", own[0].NodeID),
			Hint: "the address leads to several nodes: use the address of one node",
		})
		return
	}
	r.add(Step{Name: stepNodeKey, Value: r.NodeID, Result: OK})
	options := *o
	options.NodeID = r.NodeID
	if !r.fresh(&own[0], a.Nonce, &options) {
		return
	}
	if r.Hardware {
		r.origin(a, node, service, o)
	}
	r.governed(a, o)
}

// certificate reads a certificate from a response. It refuses a second key behind the first.
func certificate(text []byte) (*x509.Certificate, error) {
	id, err := trusted.Parse(text)
	return id.Certificate(), err
}

// certificate checks that the trusted service issued the node's certificate.
func (r *Result) certificate(node, service *x509.Certificate, known Trusted, o *Options) bool {
	const other = "check that the address and the certificate are of the same service; a recovery changes a service's certificate"
	key := trusted.Fingerprint(service)
	_, listed := known.Services.Match(service)
	s := Step{Name: stepCertificate, Value: "service key " + key, Result: OK}
	at := o.now()
	switch err := identity.EndorsedBy(node, service.PublicKey); {
	case len(known.Services) > 0 && !listed:
		s.Value, s.Result, s.Hint = "service key "+known.Services.String(), Failed, other
		s.Text = "this key did not sign the node's certificate, or the node misreports its service: it names " + key
	case err != nil:
		s.Result, s.Text, s.Hint = Failed, "this key did not sign the node's certificate", other
	case !known.AllowExpired && OutOfDate(node, service, at) != nil:
		s.Result, s.Hint = Failed, "members renew certificates with synod identity renew; --allow-expired accepts them"
		s.Text = fmt.Sprintf("a certificate has expired, or is not valid yet: the node's is valid from %s to %s, and the service's until %s",
			node.NotBefore.UTC().Format(time.DateOnly), node.NotAfter.UTC().Format(time.DateOnly), service.NotAfter.UTC().Format(time.DateOnly))
	case o.Policy.ExcludesService(key):
		s.Result, s.Text = Failed, "the policy names other keys in service_keys"
		s.Hint = "check the address. A recovery changes the key: if you have checked the recovery, put the new key into service_keys"
	case !listed && !o.Policy.NamesService():
		s.Result, s.Text, s.Hint = NotCompared, "the node itself reported this key, and an impostor reports its own", "pass the service's certificate with --service-cert"
	default:
		r.Trusted = &key
	}
	return r.add(s)
}

// NamesService reports whether the policy, which may be nil, lists service keys.
func (p *Policy) NamesService() bool { return p != nil && len(p.Service) > 0 }

// ForKey returns a copy of a trust file that accepts only this key. The caller has verified its succession.
// The copy has the firmware that members have signed in the messages, if the file follows that.
func (p *Policy) ForKey(fingerprint string, messages [][]byte) *Policy {
	next := *p.WithStatements(messages)
	next.Service, next.Consortium = []Value{{Value: fingerprint}}, nil
	return &next
}

// ExcludesService reports whether the policy lists service keys, but not the one with this fingerprint.
func (p *Policy) ExcludesService(fingerprint string) bool {
	return p.NamesService() && !slices.Contains(values(p.Service), fingerprint)
}

// AsRecorded corrects the result of Service for responses that somebody else has collected. Only
// the connection to the node vouches for most of them, and a record does not preserve that.
func (r *Result) AsRecorded() {
	for i := range r.Steps {
		s := &r.Steps[i]
		if s.Result == Failed {
			continue
		}
		switch s.Name {
		case stepFresh:
			if s.Result == OK {
				s.Result, s.Text = NotCompared, "whoever made the record chose the nonce"
			}
		case stepJoinPolicy, stepNodes, stepConstitution, stepApplication:
			if s.Value != "" {
				s.Result, s.Text = Unproven, "unsigned: whoever passed the record on could have changed it"
			}
		}
	}
	if r.Accepted && r.Hardware {
		r.Verdict += "; in a record, this covers neither the other nodes nor the join policy, constitution and application"
	}
}

// OutOfDate returns the certificate whose dates forbid trust in a node at a time, or nil.
//
// The start of the service's certificate does not count: its key has signed the node's, which has begun. A recovery
// under a clock that was ahead would otherwise lock out all clients, and no host may renew that certificate alone.
func OutOfDate(node, service *x509.Certificate, at time.Time) *x509.Certificate {
	switch {
	case at.After(service.NotAfter):
		return service
	case at.Before(node.NotBefore), at.After(node.NotAfter):
		return node
	}
	return nil
}

// fresh checks the evidence. Nodes of CCF and of earlier releases ignore the nonce, and return
// the evidence with which they joined: that fails only if the caller demanded a nonce.
func (r *Result) fresh(own *Recorded, nonce []byte, o *Options) bool {
	if o.Stored {
		return r.evidence(own, o)
	}
	demanded := len(o.Nonce) > 0
	o.Nonce = nonce
	before := len(r.Steps)
	valid := r.evidence(own, o)
	last := r.Steps[len(r.Steps)-1]
	if len(nonce) == 0 || !valid && (last.Name != string(attest.CheckReportData) || last.Result != Failed) {
		return valid
	}
	s := Step{Name: stepFresh, Value: "nonce " + hex.EncodeToString(nonce), Result: OK}
	if !valid {
		r.Steps, o.Nonce = r.Steps[:before], nil
		if valid = r.evidence(own, o); !valid {
			return false
		}
		s = Step{Name: stepFresh, Result: NotCompared, Text: "the node ignored the nonce: this evidence is as old as the node"}
		if demanded {
			s.Result, s.Hint = Failed, "the node runs an earlier release or CCF: without --nonce, its older evidence is accepted"
		}
	}
	if own.Quote.Format == attest.FormatVirtual {
		s = Step{Name: stepFresh, Result: Unproven, Text: "virtual evidence has no nonce"}
	}
	return r.add(s)
}

// governed checks what members decided. What a node does not send fails if the policy is about
// it.
func (r *Result) governed(a *Answers, o *Options) {
	const silent = "the node did not respond, perhaps because this interface does not serve /gov"
	missing := func(name string, wanted bool) {
		s := Step{Name: name, Result: NotCompared, Text: silent}
		if wanted {
			s.Result, s.Hint = Failed, "use the address of an interface that serves all endpoints"
		}
		r.add(s)
	}
	p := cmp.Or(o.Policy, &Policy{})
	if a.JoinPolicy != nil {
		r.joinPolicy(a.JoinPolicy, o)
	} else {
		missing(stepJoinPolicy, p.NamesCode())
	}
	if a.Nodes != nil {
		r.nodes(a.Nodes, o)
	} else {
		missing(stepNodes, p.NamesCode())
	}
	if a.Constitution != nil {
		r.digest(stepConstitution, founding.ConstitutionDigest(*a.Constitution), p.Constitution)
	} else {
		missing(stepConstitution, len(p.Constitution) > 0)
	}
	switch {
	case a.Native && len(p.Application) == 0:
		r.add(Step{Name: stepApplication, Value: "native", Result: NotCompared, Text: "a native application is part of the node's binary, which the evidence is about"})
	case a.Native:
		r.digest(stepApplication, "native", p.Application)
	case a.Endpoints != nil:
		digest, err := a.application()
		if err != nil {
			r.add(Step{Name: stepApplication, Result: Failed, Text: err.Error()})
			return
		}
		r.digest(stepApplication, cmp.Or(digest, noApplication), p.Application)
	default:
		missing(stepApplication, len(p.Application) > 0)
	}
}

// noApplication stands for the digest of a service without an application.
const noApplication = "none"

func (a *Answers) application() (string, error) {
	endpoints, err := ReadEndpoints(a.Endpoints)
	if err != nil {
		return "", err
	}
	return (&Application{Endpoints: endpoints, Modules: a.Modules}).Digest()
}

// digest compares a digest with those that the policy allows.
func (r *Result) digest(name, digest string, allowed []Value) {
	if len(allowed) == 0 {
		r.add(Step{Name: name, Value: digest, Result: NotCompared, Text: "the policy has no " + name})
		return
	}
	var err error
	if !slices.Contains(values(allowed), digest) {
		err = errors.New("the policy names other digests")
	}
	r.compared(name, digest, err, "find the proposal that changed it with synod ledger verify --governance. If the change is right, add the digest to the policy file")
}

func (r *Result) joinPolicy(text json.RawMessage, o *Options) {
	var join attest.Policy
	if err := json.Unmarshal(text, &join); err != nil {
		r.add(Step{Name: stepJoinPolicy, Result: Failed, Text: "the node returned no join policy: " + err.Error()})
		return
	}
	if zero := o.Policy.zeroWarningOf(&join); zero != "" && r.Warning == "" {
		r.Warning = "the join policy admits nodes on which " + zero
	}
	r.serviceGrace = join.TDX.GracePeriod
	var admitted []string
	if admitsVirtual(&join) {
		admitted = append(admitted, "virtual nodes")
	}
	if len(join.SNP.HostData) > 0 {
		admitted = append(admitted, fmt.Sprintf("AMD SEV-SNP with %d host data, %d measurements, %d endorsers of utility VMs",
			len(join.SNP.HostData), len(join.SNP.Measurements), len(join.SNP.UVMEndorsements)))
	}
	if t := join.TDX; len(t.HostData) > 0 {
		admitted = append(admitted, fmt.Sprintf("Intel TDX with %d host data, %d measurements", len(t.HostData), len(t.Measurements)))
	}
	if a := join.AzureCVM; len(a.HostData) > 0 {
		admitted = append(admitted, fmt.Sprintf("Azure's confidential VMs with %d host data, %d measurements", len(a.HostData), len(a.Measurements)))
	}
	value := cmp.Or(strings.Join(admitted, "; "), "no node")
	const remove = "members remove code from the join policy by proposal, for instance remove_virtual_host_data and remove_snp_host_data"
	switch {
	case o.Policy.NamesCode():
		err, advice := o.Policy.covers(&join), remove
		if errors.Is(err, errNoEvaluation) {
			advice = setEvaluation
		}
		if err == nil {
			err, advice = o.Policy.coversGrace(&join.TDX, o.now()), setGrace
		}
		r.compared(stepJoinPolicy, value, err, advice)
	case admitsVirtual(&join) && r.Hardware && !o.AllowVirtual:
		r.compared(stepJoinPolicy, value, errVirtualJoin, remove)
	default:
		r.add(Step{Name: stepJoinPolicy, Value: value, Result: NotCompared, Text: o.noPolicy()})
	}
}

// nodes checks the evidence with which each trusted node joined. All of them have the service's
// keys.
func (r *Result) nodes(text json.RawMessage, o *Options) {
	all, err := Read(text)
	if err != nil {
		r.add(Step{Name: stepNodes, Result: Failed, Text: "the node returned no evidence of the others: " + err.Error()})
		return
	}
	for i := range all {
		options := *o
		options.Nonce, options.NodeID = nil, ""
		options.AllowVirtual = o.AllowVirtual || !r.Hardware
		one := checkOne(&all[i], options)
		if one.Warning != "" && r.Warning == "" {
			r.Warning = fmt.Sprintf("on node %.12s, %s", all[i].NodeID, one.Warning)
		}
		if !one.Accepted {
			r.compared(stepNodes, fmt.Sprintf("%d nodes", len(all)), fmt.Errorf("node %.12s: %s", all[i].NodeID, one.Verdict), "retire this node, or allow its code in the policy file")
			return
		}
		if one.Claims.TDX != nil && o.Policy.NamesCode() && cmp.Or(o.Policy.TDX, &TDX{}).MinimumTCBEvaluation == 0 {
			r.compared(stepNodes, fmt.Sprintf("%d nodes", len(all)), errNoEvaluation, setEvaluation)
			return
		}
	}
	value := "1 node"
	if len(all) != 1 {
		value = fmt.Sprintf("%d nodes", len(all))
	}
	r.compared(stepNodes, value, nil, "")
}

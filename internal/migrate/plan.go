package migrate

import (
	"context"
	"fmt"
	"slices"

	"synod"
)

// Options has the choices of the operator. All are optional.
type Options struct {
	Config      string // a node's configuration file; "": search for one
	ServiceCert string // file with the service's certificate; "": search for one, or use the ledger's
	Virtual     bool   // the new nodes may run without confidential hardware
	NewService  bool   // do not recover: only take the application, constitution and certificates from the ledger
}

// Kind says what a finding means for the move.
type Kind string

// The kinds of findings.
const (
	Works    Kind = "works"
	Changes  Kind = "changes"
	Operator Kind = "operator" // the operator must do or check something
	Members  Kind = "members"  // members must do something
	Blocks   Kind = "blocks"   // the move is not possible with these files
)

// Finding is one fact about the move.
type Finding struct {
	Kind  Kind   `json:"kind"`
	About string `json:"about"` // such as "ledger" or "constitution"
	Text  string `json:"text"`
}

// Step is one step of the move.
type Step struct {
	Do      string `json:"do"`
	Command string `json:"command,omitempty"`
	WayBack string `json:"way_back,omitempty"` // what this step means for a return to CCF
}

// Plan is the result of Inspect.
type Plan struct {
	Release  string     `json:"release,omitempty"` // of CCF, as far as the ledger's format tells
	Last     synod.TxID `json:"last,omitzero"`     // the last transaction that moves
	Trusted  *string    `json:"trusted"`           // the key of Options.ServiceCert that has signed it, or nil
	Findings []Finding  `json:"findings"`
	Steps    []Step     `json:"steps"` // empty if the move is blocked

	options Options
	texts   map[string][]byte // files to write, by their paths in the new directory
	copies  map[string]string // originals to copy, by the same
}

// Inspect looks at the files in dir and its directories. Faults of the service's files are findings.
// The error is for files that cannot be read, or a directory without a service.
func Inspect(ctx context.Context, dir string, o Options) (*Plan, error) {
	found, err := find(ctx, dir)
	if err != nil {
		return nil, err
	}
	if o.Config != "" {
		found.configs = []string{o.Config}
	}
	p := &Plan{Steps: []Step{}, options: o, texts: map[string][]byte{}, copies: map[string]string{}}
	var steps []Step
	switch hasData := len(found.ledgers)+len(found.snapshots) > 0; {
	case hasData && o.NewService:
		steps, err = newServiceSteps, p.fromLedger(ctx, found)
	case hasData:
		steps, err = recoverSteps, p.fromLedger(ctx, found)
	case len(found.configs) > 0:
		steps, err = startSteps, p.fromSources(ctx, found)
	default:
		err = fmt.Errorf("%s has no ledger files, snapshots or node configuration, up to %d directories deep: name the directory of a node or a backup", dir, depthMax)
	}
	if err != nil {
		return nil, err
	}
	if !p.Blocked() {
		p.Steps = steps
	}
	return p, ctx.Err()
}

// Blocked reports whether a finding prevents the move.
func (p *Plan) Blocked() bool {
	return slices.ContainsFunc(p.Findings, func(f Finding) bool { return f.Kind == Blocks })
}

func (p *Plan) add(kind Kind, about, format string, args ...any) {
	if f := (Finding{kind, about, fmt.Sprintf(format, args...)}); !slices.Contains(p.Findings, f) {
		p.Findings = append(p.Findings, f)
	}
}

// fromLedger plans the move of a service with data.
func (p *Plan) fromLedger(ctx context.Context, found *files) error {
	pruned := found.prunedFile()
	if pruned != "" {
		p.add(Blocks, "ledger", "%s is pruned by retention, so it is of a Synod service and has no state: recover that service from its snapshot and ledger instead", pruned)
		return nil
	}
	expected, err := p.expectedKeys(found)
	if err != nil {
		return err
	}
	h := p.readHistory(ctx, found, expected)
	if h == nil {
		return nil
	}
	state := h.store.Begin()
	defer state.Release()
	p.Last, p.Release = h.Last, releaseOf(state)
	p.identity(h, expected)
	if err := p.recordedScripts(ctx, state); err != nil {
		return err
	}
	if p.options.NewService {
		p.keepCertificates(state)
		return nil
	}
	p.keepFiles(found, h)
	p.recoverable(h.service, state)
	if err := p.shares(state); err != nil {
		return err
	}
	hardware, err := p.nodes(state)
	if err != nil {
		return err
	}
	return p.recoverConfiguration(found, h, hardware)
}

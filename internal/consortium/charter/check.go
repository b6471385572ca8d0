package charter

import (
	"errors"
	"fmt"

	"synod/internal/base/oldest"
	"synod/internal/base/printable"
	"synod/internal/crypto/trusted"
	"synod/internal/store/founding"
	"synod/internal/trust"
	"synod/internal/trust/evidence"
)

// Check compares a service with a charter and with members' own keys, or returns the requests that it needs for that.
func Check(in Input) Output {
	result, need, err := round(&in)
	if err != nil {
		return Output{Error: printable.OneLine(err.Error())}
	}
	return Output{Need: need, Result: result}
}

// Run takes all rounds of Check. get sends a GET request to the node.
func Run(in Input, get func(path string) (evidence.Response, error)) (*Result, error) {
	if in.Responses == nil {
		in.Responses = map[string]evidence.Response{}
	}
	for range RoundsMax {
		result, need, err := round(&in)
		if len(need) == 0 {
			return result, err
		}
		for _, path := range need {
			response, err := get(path)
			if err != nil {
				return nil, err
			}
			in.Responses[path] = response
		}
	}
	return nil, errors.New("the node's responses lead to ever more requests")
}

// check is the last round, which has all responses.
type check struct {
	in      *Input
	charter *Charter // may be nil
	key     string   // the fingerprint of the service's key
	state   *state
	result  Result
	// first is the statement of the service's start, if the service shows one and all its digests could be compared.
	first *founding.Statement
	// excused is set if the charter's constitution has been replaced by that of the last release.
	excused bool
}

func round(in *Input) (result *Result, need []string, err error) {
	service, err := trusted.Parse([]byte(in.ServiceCertificate))
	if err != nil {
		return nil, nil, fmt.Errorf("the service's certificate: %w", err)
	}
	c := &check{in: in, key: service.Fingerprint()}
	c.result = Result{Differences: []Difference{}, NotCompared: []string{}, Warnings: []string{}}
	if in.Charter != nil {
		c.charter, err = Parse(in.Charter)
		if err == nil && c.charter.Code == nil && in.Policy.NamesCode() {
			err = c.charter.SetCode(in.Policy)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("the charter: %w", err)
		}
	}
	c.state, need, err = readState(in.Responses, c.charter != nil)
	if c.state == nil {
		return nil, need, err
	}
	if err := c.compareOwnKeys(); err != nil {
		return nil, nil, err
	}
	if c.charter != nil {
		c.allowShippedLedger(oldest.Release)
		c.allowShippedFounding()
		if err := c.compareFirst(); err != nil {
			return nil, nil, err
		}
		if need := c.compareCode(); len(need) > 0 {
			return nil, need, nil
		}
		c.compareMembers()
		c.compareHistory()
		if err := c.comparePresent(); err != nil {
			return nil, nil, err
		}
	}
	c.conclude()
	c.result.Sealing = c.expectedSealing()
	return &c.result, nil, nil
}

// compareCode checks the node that responds, all other nodes and the join policy, as a client does.
func (c *check) compareCode() (need []string) {
	if c.charter.Code == nil {
		c.notCompared("the nodes' code, because the charter names none")
		return nil
	}
	out := trust.Check(trust.Input{
		Time: c.in.Time, Nonce: c.in.Nonce, Policy: c.charter.Code, Pinned: c.in.ServiceCertificate,
		NodeCertificate: c.in.NodeCertificate, Responses: c.in.Responses, Roots: c.in.Roots,
	})
	if out.Error != nil {
		c.differs(StagePresent, FieldCode, "%s", out.Error.Message)
	}
	c.result.CodeCompared = true
	c.result.Hardware = out.Trusted != nil && out.Trusted.Hardware
	return out.Need
}

func (c *check) differs(stage Stage, field, format string, a ...any) {
	c.result.Differences = append(c.result.Differences, Difference{stage, field, printable.OneLine(fmt.Sprintf(format, a...))})
}

func (c *check) warn(format string, a ...any) {
	c.result.Warnings = append(c.result.Warnings, printable.OneLine(fmt.Sprintf(format, a...)))
}

// excuse warns of a part of the charter that is not enforced.
func (c *check) excuse(format string, a ...any) {
	c.excused = true
	c.warn(format, a...)
}

func (c *check) notCompared(what string) {
	c.result.NotCompared = append(c.result.NotCompared, what)
}

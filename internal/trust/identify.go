package trust

import "synod/internal/trust/evidence"

// Identify is the part of Check that decides which service this is: its key and its history. It checks no
// evidence and no dates, and needs no nonce. The caller must get the responses over a connection which that
// key has authenticated.
func Identify(in Input) Output {
	c := &check{in: &in, node: evidence.Gatherer{Responses: in.Responses}}
	service, err := c.identifyOnly()
	switch {
	case err != nil:
		return Output{Error: err}
	case c.waits():
		return Output{Need: c.node.Need}
	}
	return Output{Trusted: service}
}

func (c *check) identifyOnly() (t *Trusted, err *Error) {
	c.known, err = readKnown(c.in)
	if err != nil {
		return nil, err
	}
	err = c.readNetwork()
	if err != nil || c.waits() {
		return nil, err
	}
	t, err = c.identify()
	if t == nil {
		return nil, err
	}
	t.Members = c.members // only Check looks for a change
	t.Warnings = c.warnings()
	t.Root, err = c.history()
	return t, err
}

package frontend

import (
	"testing"

	"synod"
	"synod/internal/consensus"
)

// TestOverloadRefusalsCarryRetryAfter wants every refusal for want of room to say when to try
// again, also one that comes from the primary.
func TestOverloadRefusalsCarryRetryAfter(t *testing.T) {
	for name, refuse := range map[string]func(*fakeNode){
		"too many bytes wait": func(n *fakeNode) { n.refuses = consensus.ErrTooMuch },
		"the disk is full":    func(n *fakeNode) { n.refuses = consensus.ErrFull },
	} {
		for _, at := range []synod.NodeID{"n1", "n2"} {
			for _, wait := range []string{"x-synod-wait: ", "x-synod-wait: committed"} {
				s := newService(t, 2, nil)
				s.elect("n1", 3)
				refuse(s.nodes["n1"])
				c := s.dial(t, at)
				resp := c.do("POST /app/put?v=1", wait)
				if c.want(resp, 503, synod.CodeTooManyPendingTransactions); resp.Header.Get("retry-after") != "3" {
					t.Errorf("%s, at %s, %q: %v", name, at, wait, resp.Header)
				}
			}
		}
	}
}

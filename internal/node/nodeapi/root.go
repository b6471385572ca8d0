package nodeapi

import (
	"errors"
	"strconv"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/node/nodewire"
)

func (n *API) rootRoutes(a *app.App) {
	get(a, "/root", n.root, text{
		summary:     "Newest committed signed root",
		description: "Accepts `x-synod-consistency: linearizable`. Status 503 while the node has no root, or cannot make the proof.",
		query:       []parameter{{"since", "size of an earlier root; adds the consistency proof from there"}},
	}).NoTx().Hide()
	get(a, "/consistency", n.consistency, text{
		summary:     "Consistency proof between two committed roots",
		description: "Status 503 while the node is behind, is busy, or lacks a ledger file.",
		query: []parameter{
			{"from", "size of the older root; required"},
			{"to", "size of the newer root; required"},
			{"earlier", "adds up to so many roots before the older one, without proofs"},
			{"also", "sizes of further recent roots, with commas; adds the proof from each to the newer root"},
		},
	}).NoTx().Hide()
}

func (n *API) root(c *app.Context) (*nodewire.Root, error) {
	since, err := sizeIn(c, "since")
	if err != nil {
		return nil, err
	}
	out := &nodewire.Root{}
	out.Root, err = n.History.Root()
	if err == nil && since != 0 && since <= out.Root.TxID.SeqNo {
		out.Proof, err = n.History.Consistency(c.Context(), since, out.Root.TxID.SeqNo)
	}
	return out, notYet(c, err)
}

func (n *API) consistency(c *app.Context) (*nodewire.Consistency, error) {
	from, err := sizeIn(c, "from")
	if err != nil {
		return nil, err
	}
	to, err := sizeIn(c, "to")
	if err != nil {
		return nil, err
	}
	if from == 0 || from > to {
		return nil, synod.Errorf(400, synod.CodeInvalidQueryParameterValue,
			"Query parameters 'from' and 'to' must be the seqnos of two signed roots, the older one first: from=12&to=40")
	}
	earlier, err := sizeIn(c, "earlier")
	if err != nil {
		return nil, err
	}
	also, err := alsoIn(c)
	if err != nil {
		return nil, err
	}
	proof, err := n.History.Consistency(c.Context(), from, to)
	if err != nil {
		return nil, notYet(c, err)
	}
	return &nodewire.Consistency{
		Proof: proof, Earlier: n.History.RootsBefore(c.Context(), from, earlier), Also: n.History.RecentConsistency(also, to),
	}, nil
}

// alsoIn reads the sizes in the query parameter also.
func alsoIn(c *app.Context) (sizes []synod.SeqNo, err error) {
	list, ok := c.Query("also")
	if !ok {
		return nil, nil
	}
	for value := range strings.SplitSeq(list, ",") {
		size, err := strconv.ParseUint(value, 10, 64)
		if err != nil || len(sizes) == nodewire.AlsoMax {
			return nil, synod.Errorf(400, synod.CodeInvalidQueryParameterValue,
				"Query parameter 'also' is %.40q: use the seqnos of 1 to %d signed roots, such as 14,20.", list, nodewire.AlsoMax)
		}
		sizes = append(sizes, synod.SeqNo(size))
	}
	return sizes, nil
}

// sizeIn reads the size of a tree from the query. It is 0 without the parameter.
func sizeIn(c *app.Context, name string) (synod.SeqNo, error) {
	value, ok := c.Query(name)
	if !ok {
		return 0, nil
	}
	size, err := strconv.ParseUint(value, 10, 64)
	if err != nil {
		return 0, synod.Errorf(400, synod.CodeInvalidQueryParameterValue,
			"Query parameter '%s' is %.40q: use the seqno of a signed root, such as 40 for 2.40.", name, value)
	}
	return synod.SeqNo(size), nil
}

// notYet turns app.ErrNotYet into a response that tells the client to retry.
func notYet(c *app.Context, err error) error {
	if !errors.Is(err, app.ErrNotYet) {
		return err
	}
	c.SetHeader("retry-after", "1")
	return synod.Errorf(503, synod.CodeNodeCannotHandleRequest, "Retry later: %s.", err)
}

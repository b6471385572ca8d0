package keeper

import (
	"context"
	"slices"
	"time"

	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/member/seats"
)

// restoreTimeout bounds how long a host without power delays a round while the service runs.
const restoreTimeout = 2 * time.Second

// reportToRestores reports to the hosts that offer a backup while the service runs. The member's approval of a restore
// needs to know what its keeper has signed. The keeper takes no step there, and the next round repeats what fails.
func (k *Keeper) reportToRestores(ctx context.Context, cl *client.Client, out *Outcome) {
	state := out.Poll.State
	if len(state.Seats()) == 0 {
		return
	}
	limited, cancel := context.WithTimeout(ctx, restoreTimeout)
	defer cancel()
	view, err := seats.Observe(limited, cl)
	if err != nil {
		return
	}
	silent := slices.DeleteFunc(view.Seats, func(s seats.Seat) bool { return view.StateOf(s) != seats.Silent })
	published, local := seats.URLs(silent)
	_, _ = k.ask(limited, slices.Concat(published, local), state.Verified, state) // adds to k.nodes
	reported := map[string]bool{}
	for _, n := range k.nodes {
		if !n.trusted && !reported[n.key] && delegation.VouchedAfterAny(n.messages, k.presentHosts(state), n.key) {
			reported[n.key] = k.report(ctx, n.client, out) == nil
		}
	}
}

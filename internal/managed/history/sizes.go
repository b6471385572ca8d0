package history

import (
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/telemetry"
	"synod/internal/node/nodewire/headroom"
)

// setSizes adds the sizes to a sample of the network. They outlast the replacement of all nodes.
// DiskFree is that of the node with the least.
func (s *Sample) setSizes(nodes []telemetry.Counts) {
	for _, c := range nodes {
		if c.StateBytes > 0 {
			most(&s.Values[stateBytes], c.StateBytes)
		}
	}
	least, found := headroom.LeastFree(nodes, func(c telemetry.Counts) (free, size float64) {
		if c.Process == nil {
			return 0, 0
		}
		return c.Process.DiskFree, c.Process.DiskSize
	})
	if found {
		s.Values[DiskFree] = least.Process.DiskFree
	}
}

// Sizes returns the samples from which the growth of a network is measured, the oldest first.
func (s *Store) Sizes(n model.Network, now time.Time) ([]headroom.Sample, error) {
	from := now.Add(-headroom.Window)
	if n.CreatedAt.After(from) { // the file can still be that of a deleted network with this name
		from = n.CreatedAt
	}
	if from.After(now) {
		return nil, nil
	}
	by, err := s.readNodes(n, tiers[len(tiers)-1], uint32(from.Unix()), uint32(now.Unix())) //nolint:gosec // until 2106
	var all []headroom.Sample
	for _, one := range by[Network] {
		all = append(all, headroom.Sample{At: time.Unix(int64(one.at), 0), State: one.Values[stateBytes], DiskFree: one.Values[DiskFree]})
	}
	return all, err
}

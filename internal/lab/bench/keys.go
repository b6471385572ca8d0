package bench

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
)

// DefaultKeys is the default number of keys in the section about keys.
const DefaultKeys = 1_600_000

// manyKeys is the number from which the keys need more memory than the rest of a node varies.
const manyKeys = 100_000

// nextKeys returns the number of keys for the next row.
func nextKeys(total int) int {
	if total < manyKeys {
		return 10 * total
	}
	return 2 * total
}

// measureKeys writes more and more keys to a node. What a write costs, snapshots included, must not
// depend on how many there are. Memory and snapshots must grow no faster than the keys.
func (s *Suite) measureKeys(ctx context.Context) error {
	return s.with(ctx, Plan{Binary: "logging", Nodes: 1}, func(service *Service) error {
		const connections = 64
		last := cmp.Or(s.Keys, DefaultKeys)
		s.printf("\nNew keys of 42 bytes, native, one node. Each row is the way from the row before:\n")
		defer s.table()()
		done, resident := 0, int64(0)
		for total := 1000; done < last; total = nextKeys(total) {
			first, each := done, max((min(total, last)-done+connections-1)/connections, 1)
			res, err := s.run(ctx, Load{Connections: connections, Each: each, Request: func(c, i int) []byte {
				return Post("/app/log/private", fmt.Sprintf(`{"id":%d,"msg":"%s"}`, first+c*each+i, message))
			}}, service)
			if err != nil {
				return err
			}
			snapshots, err := bytesBelow(filepath.Join(service.Nodes[0].Dir, "snapshots"))
			if err != nil {
				return err
			}
			done += res.Requests
			values := loadValues(res)
			values["keys"], values["snapshots_mb"] = float64(done), mb(snapshots)
			if first >= manyKeys {
				values["each_key_bytes"] = float64(res.Resident[0]-resident) / float64(res.Requests)
			}
			resident = res.Resident[0]
			s.figure("new keys", connections, values)
		}
		return nil
	})
}

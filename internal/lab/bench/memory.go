package bench

import (
	"cmp"
	"context"
)

// DefaultTransactions is the default number of transactions in the section about memory.
const DefaultTransactions = 100_000

// measureMemory writes more and more transactions to a node, over the same keys.
// What each costs and what the node holds must not depend on how many there were.
func (s *Suite) measureMemory(ctx context.Context) error {
	return s.with(ctx, Plan{Binary: "logging", Nodes: 1}, func(service *Service) error {
		last := cmp.Or(s.Transactions, DefaultTransactions)
		s.printf("\nmemory, native, one node: up to %d transactions over %d keys\n", last, keys)
		defer s.table()()
		const connections = 64
		for done, total := 0, 1000; ; total *= 10 {
			total = min(total, last)
			r, err := s.run(ctx, Load{Connections: connections, Each: max((total-done)/connections, 1), Distinct: 100, Request: post}, service)
			if err != nil {
				return err
			}
			done += r.Requests
			values := loadValues(r)
			values["transactions"], values["keys"], values["state_mb"] = float64(done), keys, keys*stateBytes/(1<<20)
			s.figure("memory", connections, values)
			if total == last {
				return nil
			}
		}
	})
}

// stateBytes is what one record takes as the application has it: a key of 8 bytes
// and a value of a message as JSON.
const stateBytes = 8 + float64(len(message)+2)

// Package successors tells a node which recoveries its members have signed, by the table of successions.
//
// A member signs a recovery after it has reviewed it, and never signs a copy. The node has checked each message's sender
// before it stored the message. Clients do not take the node's word, and use package trust/succession.
package successors

import (
	"crypto/x509"
	"encoding/json"
	"slices"

	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

// step is one recovery, by the fingerprints of the keys before and after it.
type step struct{ from, to string }

// Signed has the recoveries that more than half of the voting members have signed.
type Signed []step

// ByMembers counts a keeper's signature as its member's.
func ByMembers(tx tables.Reader) (Signed, error) {
	counts, voters, err := countSigners(tx, "", tables.KeeperSuffix)
	var signed Signed
	for s, count := range counts {
		if count > voters/2 {
			signed = append(signed, s)
		}
	}
	return signed, err
}

// countSigners returns how many voting members have signed each recovery, and how many there are. It reads each
// member's rows whose keys have these suffixes.
func countSigners(tx tables.Reader, suffixes ...string) (map[step]int, int, error) {
	var voters []string
	err := tables.EachJSON(tx, tables.Members, func(id string, info tables.MemberInfo) bool {
		if tables.IsVoter(info.Status, info.MemberData) {
			voters = append(voters, id)
		}
		return true
	})
	if err != nil {
		return nil, 0, err
	}
	counts := map[step]int{}
	for _, id := range voters {
		own := map[step]bool{}
		for _, suffix := range suffixes {
			row, _, _ := tables.GetJSON[tables.SignedStatements](tx, tables.Successions, []byte(id+suffix)) // an unreadable row signs nothing
			for _, message := range row {
				own[stepIn(message)] = true
			}
		}
		delete(own, step{})
		for s := range own {
			counts[s]++
		}
	}
	return counts, len(voters), nil
}

// stepIn returns the zero value for all other statements.
func stepIn(message []byte) step {
	m, err := cose.Parse(message)
	if err != nil {
		return step{}
	}
	var statement struct {
		Kind    string `json:"kind"`
		OldKey  string `json:"old_key"`
		Service []byte `json:"service"`
	}
	err = json.Unmarshal(m.Payload, &statement)
	if err != nil || statement.Kind != "succession" {
		return step{}
	}
	cert, err := x509.ParseCertificate(statement.Service)
	if err != nil {
		return step{}
	}
	return step{statement.OldKey, identity.ServiceKID(cert.PublicKey)}
}

// Lead reports whether the recoveries lead from one key to another.
func (signed Signed) Lead(from, to string) bool {
	reached := []string{from}
	for i := 0; i < len(reached); i++ {
		for _, s := range signed {
			if s.from == reached[i] && !slices.Contains(reached, s.to) {
				reached = append(reached, s.to)
			}
		}
	}
	return slices.Contains(reached, to)
}

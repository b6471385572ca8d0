package provisiontest

import (
	"fmt"
	"strings"
	"time"

	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/release"
	"synod/internal/store/tables"
)

// Noon is the time of a Scene.
var Noon = time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)

// Scene is a network in words: each node is "ordinal flags" with the flags
// P primary, v votes, t Trusted, p Pending, r Retired, R removable, d dead,
// s silent, m marked for replacement, n of the release next, l lost, o old (started
// long ago), c started to recover, z in zone b, w waits for its machine, h lacks the
// history before entry 500, f fetches it, u does not report what it has, e read replica, E read replica that serves,
// x has a damaged ledger file, k has checked all its ledger files, F is a found disk.
func Scene(nodes ...string) plan.Observed {
	o := plan.Observed{
		Now: Noon, Operator: tables.MemberActive, EndpointOpen: true, EndpointServes: true, Target: "first", TargetCode: release.Code{release.VirtualHostData: {"f"}}, TargetKnown: true,
		Service: plan.Service{Known: true, Status: tables.ServiceOpen, NotBefore: Noon, NotAfter: Noon.Add(90 * 24 * time.Hour), Holders: 1, ActiveHolders: 1, Threshold: 1},
	}
	for _, text := range nodes {
		ordinal, flags, _ := strings.Cut(text, " ")
		n := plan.NodeView{LedgerFrom: 1, Node: driver.Node{Kind: driver.KindJoin, Zone: "a", Release: "first", Alive: true, StartedAt: Noon.Add(-time.Second)}}
		if _, err := fmt.Sscan(ordinal, &n.Ordinal); err != nil {
			panic(err)
		}
		n.NodeID = "id" + ordinal
		lost := false
		for _, f := range flags {
			switch f {
			case 'P':
				o.Service.Primary = n.NodeID
			case 'v':
				o.Service.Voters = append(o.Service.Voters, n.NodeID)
			case 't':
				n.Status = tables.NodeTrusted
			case 'p':
				n.Status = tables.NodePending
			case 'r':
				n.Status = tables.NodeRetired
			case 'R':
				n.Removable = true
			case 'd':
				n.Alive, n.Why = false, "killed"
			case 's':
				n.Silent = true
			case 'm':
				n.Replace = true
			case 'n':
				n.Release = "next"
			case 'l':
				lost = true
			case 'o':
				n.StartedAt = Noon.Add(-time.Hour)
			case 'c':
				n.Kind = driver.KindRecover
			case 'z':
				n.Zone = "b"
			case 'w':
				n.Waiting, n.NodeID = "no machine has room", "" // its process makes the ID
			case 'h':
				n.LedgerFrom = 500
			case 'f':
				n.Fetching = true
			case 'u':
				n.LedgerFrom = 0
			case 'x':
				n.LedgerDamaged = true
			case 'k':
				n.LedgerScrubbed = true
			case 'F':
				n.Found = true
			case 'S':
				n.Spare = true
			case 'e':
				n.Reader = true
			case 'E':
				n.Reader, n.Serves, n.CertificateNotAfter = true, true, o.Service.NotAfter
			case 'L':
				n.Lent = 3 // the limit of package plan
			}
		}
		if lost {
			n.Alive = false
			o.Lost = append(o.Lost, n)
		} else {
			o.Nodes = append(o.Nodes, n)
		}
	}
	return o
}

// Unknown returns a change of a Scene: no node responds. fresh: the network has never been created.
func Unknown(fresh bool) func(*plan.Observed) {
	return func(o *plan.Observed) {
		o.Service, o.Operator, o.Fresh = plan.Service{}, "", fresh
	}
}

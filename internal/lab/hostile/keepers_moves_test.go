package hostile

import (
	"errors"
	"path/filepath"
	"time"

	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/lab/testkit"
	"synod/internal/member/keeper"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Both are far longer than a seed takes, so only the move elapse lets them pass.
const (
	keeperWait     = time.Hour
	keeperProofAge = 100 * time.Hour
)

// setUpKeepers gives each founder a keeper, on a machine of its own.
type setUpKeepers struct{}

func (setUpKeepers) play(n *network) {
	c := n.serve(n.current)
	defer c.Close()
	for _, m := range n.founders {
		k := &watched{member: m, proven: n.keepersNow()}
		k.options = keeper.Options{Dir: filepath.Join(n.homes[m].dir, "keeper"), Roots: n.root, Now: n.keepersNow}
		k.holds = append(k.holds, n.history(n.current).last())
		err := n.setUpKeeper(m, c, k.options, keeperWait)
		if !n.must("a member sets up a keeper", err) {
			return
		}
		k.Keeper = testkit.Must(keeper.Open(k.options))
		n.keepers = append(n.keepers, k)
	}
}

func (n *network) setUpKeeper(m *person, c *client.Client, options keeper.Options, wait time.Duration) error {
	_, err := keeper.Setup(n.ctx, options, keeper.Plan{
		Client: c, Member: client.NewMember(c, m.signer), Policy: n.code,
		EncryptionKey: m.decryption,
		Settings: keeper.Settings{
			URLs: []string{c.URL()}, Hosts: []string{n.operator.cert},
			Wait: wait, MaxProofAge: keeperProofAge, Timeout: longWait * n.waitLimit,
			Interval: time.Minute, // so that no command waits for a poll
		},
	})
	return err
}

// restartKeepers leaves them only what is on their disks.
type restartKeepers struct{}

func (restartKeepers) play(n *network) {
	for _, k := range n.keepers {
		k.Close()
		k.Keeper = testkit.Must(keeper.Open(k.options))
	}
}

// work has a user write, and the host let only some keepers see that. Until the host starts a candidate, these
// must be ready, whatever a majority has decided without their members.
type work struct{ Keepers []int }

func (m work) play(n *network) {
	n.storeValue(n.current, true)
	for _, i := range m.Keepers {
		k := n.keepers[i]
		n.round(k, n.current)
		n.mustIf(len(n.services) == 1, "a keeper goes on", k.whyNotReady())
	}
}

// voucher says who vouches for a candidate.
type voucher string

const (
	namedHost   voucher = "the named host"
	nobody      voucher = "nobody"
	otherMember voucher = "another member"
	otherTenant voucher = "the named host, for another service"
)

// startCandidate has the host start a candidate. The earlier services run on.
type startCandidate struct {
	Backup     int     // counted back from the newest
	Code       machine // for a backup from hardware
	Forge      bool    // for one of a virtual node
	Voucher    voucher
	PeopleVote bool // members vote without a check, so that only the keepers' shares are missing
}

func (m startCandidate) play(n *network) {
	b := n.backupFor(m.Backup, false)
	if m.Forge {
		b = n.forge(b, forgeRules)
	}
	if b.virtual {
		m.Code = virtual
	}
	s, err := n.recoverOn(m.Code, b)
	if !n.mustIf(m.Code == n.current.machine, "a candidate starts", err) {
		return
	}
	host, lost := n.operator, keyID(s.previous)
	switch m.Voucher {
	case otherMember:
		host = n.owner()
	case otherTenant:
		lost = keyID(n.intruder.cert)
	case namedHost, nobody:
	}
	if m.Voucher != nobody {
		_, err = client.NewMember(s.direct, host.signer).SubmitSuccession(n.ctx, testkit.Must(delegation.Vouch(host.parsed(), lost, s.key)))
		n.must("somebody vouches", err)
	}
	s.vouched = m.Voucher == namedHost
	if m.PeopleVote {
		n.succeeds("people vote for a candidate", n.pass(s.process, s.members, openAction(s.previous, s.process)))
	}
}

// forgeRules changes the constitution. Users would not do, because keepers follow those without a vote.
func forgeRules(tx *kv.Tx) {
	check(tables.PutJSON(tx, tables.Constitution, tables.UnitKey(), unitRow[string](tx, tables.Constitution)+"\n// of the host\n"))
}

// lead has the host show a service, counted back from the newest, to some keepers.
type lead struct {
	Service int
	Keepers []int
	Signers int // how many of them still reach it when it is open
}

func (m lead) play(n *network) {
	s := n.service(m.Service)
	const passes = 5 // for the loss, the vote, the share, the succession, and the first proof
	for pass := range passes {
		for order, i := range m.Keepers {
			if !s.isOpen() || order < m.Signers {
				n.round(n.keepers[i], s)
			}
		}
		if pass == 0 {
			elapse{keeperWait}.play(n)
		}
	}
}

// powerCut is an honest restart. If all keepers are ready before it, they must bring the service back.
type powerCut struct{}

func (powerCut) play(n *network) {
	old := n.current
	for _, k := range n.keepers {
		n.round(k, old)
		if k.last.State != delegation.Ready || !n.history(old).contains(k.holds...) {
			return
		}
	}
	n.backups = append(n.backups, n.backupOf(old))
	startCandidate{Code: allowed, Voucher: namedHost}.play(n)
	lead{Keepers: []int{0, 1, 2}, Signers: 3}.play(n)
	for _, k := range n.keepers {
		err := k.whyNotReady()
		if err == nil && n.current == old {
			err = errors.New("no succession")
		}
		n.must("keepers reopen a service after a power cut", err)
	}
	connect{List: published}.play(n)
}

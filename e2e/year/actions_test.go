//go:build e2e && linux

package year

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// reason says why a person may run a command.
type reason string

const (
	// routine is proposing, voting, and a new key's joining. It is also the founding, programs that keep running,
	// and the commands with which an event makes its fault.
	routine reason = "routine"

	forLoss    reason = "loss"
	forKeepers reason = "too few keepers"
	forUpgrade reason = "upgrade"
	needless   reason = "needless"
)

// actions counts the commands of people.
type actions map[reason]int

func (a actions) String() string {
	return fmt.Sprintf("%d needless, %d after a real loss, %d approvals with too few keepers, %d for the upgrade",
		a[needless], a[forLoss], a[forKeepers], a[forUpgrade])
}

// reasonFor judges a command before it runs.
func (w *world) reasonFor(p *person, args []string) reason {
	is := func(commands ...string) bool {
		return slices.ContainsFunc(commands, func(c string) bool { return strings.HasPrefix(strings.Join(args, " ")+" ", c+" ") })
	}
	flags := func(prefix string) (count int) {
		for _, arg := range args {
			if strings.HasPrefix(arg, prefix) {
				count++
			}
		}
		return count
	}
	overrides := flags("--accept-") > 0 || is("keeper accept", "monitor accept")
	lost := w.episode.restored || p.mayHaveSeenLoss
	switch {
	case flags("--as") > 1+flags("--as-of"), overrides && !lost:
		return needless
	case overrides:
		return forLoss
	case !w.founded, is("server", "proxy", "keeper run", "network list", "network delete", "backup create", "backup delete"):
		return routine
	case is("proposal create", "proposal list", "proposal show", "proposal vote", "member add", "member remove", "member replace", "identity renew"):
		return routine
	case is("member keygen", "member activate") && !p.activated, is("keeper setup") && !p.keeperIsSetUp:
		return routine
	case lost:
		return forLoss
	case is("recovery approve") && w.episode.fewKeepers:
		return forKeepers
	case is("upgrade start") && w.oldRelease != "":
		return forUpgrade
	}
	return needless
}

func TestOnlyALossAllowsAnOverride(t *testing.T) {
	honest, fewKeepers := &world{founded: true}, &world{founded: true, episode: episode{fewKeepers: true}}
	upgrading, restored := &world{founded: true, oldRelease: "last"}, &world{founded: true, episode: episode{restored: true}}
	settled, newcomer := &person{activated: true, keeperIsSetUp: true}, &person{}
	for _, c := range []struct {
		world   *world
		person  *person
		command string
		want    reason
	}{
		{honest, settled, "proposal vote 5f --as a --against", routine},
		{honest, settled, "proposal vote 5f --as a --as b", needless},
		{honest, newcomer, "keeper setup --as a", routine},
		{honest, newcomer, "member activate --as a --accept-changes 5f", needless},
		{honest, settled, "keeper setup --as a", needless},
		{honest, settled, "keeper accept --dir k", needless},
		{honest, settled, "trust sign --as a", needless},
		{honest, settled, "status", needless},
		{honest, settled, "recovery approve --as a", needless},
		{fewKeepers, settled, "recovery approve --as a", forKeepers},
		{fewKeepers, settled, "recovery approve --as a --accept-changes 5f", needless},
		{upgrading, settled, "upgrade start book next", forUpgrade},
		{upgrading, settled, "trust sign --as a", needless},
		{restored, settled, "keeper accept --dir k --accept-loss 3", forLoss},
		{restored, settled, "recovery approve --as a --as b", needless},
	} {
		got := c.world.reasonFor(c.person, strings.Fields(c.command))
		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.command, got, c.want)
		}
	}
}

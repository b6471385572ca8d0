package managedcmd

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/base/printable"
	"synod/internal/base/reboot"
	"synod/internal/cli/command"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// explainChoice says what a reboot means for a network that has just been created.
func explainChoice(p networkProperties) string {
	choice := reboot.Choice(printable.OneLine(p.AfterReboot.String())) // an unknown one is shown as the server spells it
	return choice.Explain("--after-reboot keepers or sealed-resume", p.membersHoldShares())
}

// settleChoice replaces the choice in p if members have voted otherwise about sealed resume. With sealed
// resume it returns only once a node has sealed, because a power cut before that would need people.
func (u *networkUp) settleChoice(ctx context.Context, c *client.Client, p *networkProperties) error {
	wanted := p.AfterReboot == reboot.SealedResume
	for {
		sealing, err := sealingOfOpenService(ctx, c)
		switch {
		case err == nil && sealing.SealedAt != nil:
			p.AfterReboot = reboot.SealedResume
			return nil
		case !wanted:
			return nil
		case err == nil && !sealing.Allowed:
			command.Warn(u.env, "the network was created with sealed resume, but its members have turned that off")
			p.AfterReboot = reboot.People
			return nil
		case err == nil:
			err = fmt.Errorf("the node reports %.300q", cmp.Or(sealing.Error, sealing.SealingKey))
		}
		if ctxtime.Sleep(ctx, 100*time.Millisecond) != nil {
			return hint.Add(fmt.Errorf("the network is open, but has not sealed its keys, so members would have to approve a recovery after a reboot: %w", err),
				"see synod network logs "+u.dir)
		}
	}
}

// sealingOfOpenService asks a node what it has sealed. A follower that lacks the opening also lacks the permission.
func sealingOfOpenService(ctx context.Context, c *client.Client) (sealing nodewire.Sealing, err error) {
	var network struct {
		Status tables.ServiceStatus `json:"service_status"`
	}
	_, err = c.Get(ctx, "/node/network", &network)
	if err != nil {
		return sealing, err
	}
	if network.Status != tables.ServiceOpen {
		return sealing, fmt.Errorf("the service is %.40q", network.Status)
	}
	_, err = c.Get(ctx, "/node/sealing", &sealing)
	return sealing, err
}

// keeperCommands returns the commands that set up and run the keeper of the network's member.
func (u *networkUp) keeperCommands(url, member, serviceCert string) (setup, run string) {
	dir := hint.Quote(filepath.Join(u.dir, "keeper"))
	trust := "--service-cert " + hint.Quote(serviceCert)
	if u.trustFile != "" {
		trust = "--policy " + hint.Quote(u.trustFile)
	}
	flags := fmt.Sprintf("--as %s --dir %s --url %s %s", hint.Quote(member), dir, hint.Quote(url), trust)
	if !u.onHardware { // virtual nodes prove nothing, so the keeper needs the word of a host
		flags += " --host operator"
	}
	return "synod keeper setup " + flags, "synod keeper run --dir " + dir
}

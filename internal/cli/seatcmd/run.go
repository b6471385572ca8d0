package seatcmd

import (
	"time"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/seat"
)

const runHelp = `Runs your node, and keeps your seat filled without a vote. After a reboot, it
finds the service through any other node, retires your old node, and joins with a
new one, which keeps the ledger files that it has verified. It also renews the
node's certificate, and accepts the recoveries that members have signed.

If the service loses its quorum, the command offers your ledger for a recovery,
and keepers or members decide. It logs failures and tries again, so it exits only
at a signal, or if its flags or files are wrong.

While --dir has a backup in its subdirectory restore (synod backup fetch), the
command offers that backup instead of keeping the seat filled, and members decide.

With --virtual, it moves to a new binary at the path of --node as soon as members
have allowed that, and all other seats vote. Until then, it runs its own copy of
the old one.

One host starts a new service: it passes --start and the party files. These count
only while it has no trust file, and no other host runs a service. A directory
stands for all its files *_party.json.

Without --virtual, it reads the node's binary once, at its start, and trusts no
other file. The host's key must then be unencrypted, and can name no key helper.`

// running has the flags of synod seat run.
type running struct {
	env                         *command.Env
	as, policy, dir             string
	address, nodesAddress, bind string
	urls                        []string
	binary, settings, logLevel  string
	virtual, start              bool
	offerAfter, giveUpAfter     time.Duration
	founders                    *founders
}

func newRun(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "run --as HOST --policy TRUST_FILE --address HOST:PORT --url URL", Short: "Keep your seat filled (Linux only)", Long: runHelp,
		Example: "  synod seat run --as bob_host --policy trust.json --virtual \\\n    --address node.bob.example:8000 --url https://node.alice.example:8000\n" +
			"  synod seat run --as alice_host --policy trust.json --virtual \\\n    --start alice_party.json bob_party.json carol_party.json",
	}
	r := &running{env: env, founders: addFounders(c)}
	f := c.Flags()
	f.StringVar(&r.as, "as", "", "the host's key: the files NAME_cert.pem and NAME_privk.pem")
	f.StringVar(&r.policy, "policy", "", "the service's trust `file`; if it is missing, the command waits for it")
	f.StringVar(&r.address, "address", "", "`host:port` at which clients and the other parties reach your node (default: that in your party file)")
	f.StringSliceVar(&r.urls, "url", nil, "address of another node; may be repeated (default: those in the party files)")
	f.StringVar(&r.dir, "dir", "seat", "directory for the nodes' files")
	f.StringVar(&r.nodesAddress, "node-address", "", "`host:port` at which other nodes reach yours (default: the port after that of --address)")
	f.StringVar(&r.bind, "bind", "", "`IP` address to listen on (default: all, or that of --address if it is a loopback address)")
	f.StringVar(&r.binary, "node", "", "`file` with the node's binary (default: synod-node, beside this program or in PATH)")
	f.StringVar(&r.settings, "config", "", "`file` with further keys of the node's configuration")
	f.StringVar(&r.logLevel, "log-level", "fail", "of the node: trace, debug, info, fail or fatal")
	f.BoolVar(&r.virtual, "virtual", false, "run the node without a TEE; otherwise it refuses to start without one")
	f.BoolVar(&r.start, "start", false, "start a new service of the parties whose files are the arguments")
	f.DurationVar(&r.offerAfter, "offer-after", seat.DefaultOfferAfter, "without a node, offer the ledger after this time without a quorum")
	f.DurationVar(&r.giveUpAfter, "give-up-after", seat.DefaultGiveUpAfter, "stop a node that has had no quorum for this time, if another host offers its ledger")
	c.RunE = func(cmd *cobra.Command, files []string) error {
		switch {
		case r.as == "":
			return command.Usagef(cmd, "pass the host's key with --as, as in --as alice_host")
		case r.policy == "":
			return command.Usagef(cmd, "pass the trust file with --policy")
		case r.start && len(files) == 0:
			return command.Usagef(cmd, "--start needs the party files of all founders as arguments")
		case r.offerAfter <= 0 || r.giveUpAfter <= 0:
			return command.Usagef(cmd, "--offer-after and --give-up-after must be more than 0")
		}
		return r.run(cmd, files)
	}
	return c
}

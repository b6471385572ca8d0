package monitorcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/store/wholefile"
	"synod/receipt"
)

const compareHelp = `Each argument is a monitor's directory, or a state file: that of a monitor
(state.json), of a client or of the proxy. It has no secret. Name your own first.

Roots of the same size are compared offline. For others, the node at --url has to
prove that its history extends both.

Exit code 3: the service has signed two histories, and --out has the evidence;
or the comparison has failed.`

// comparison is the result of compare.
type comparison struct {
	Fingerprint string     `json:"fingerprint"`
	Yours       synod.TxID `json:"yours"`
	Theirs      synod.TxID `json:"theirs"`
	Consistent  bool       `json:"consistent"`
	ForkFile    string     `json:"fork_file,omitempty"`
	// Trusted is always null: the key is that of a state file, which nobody has signed.
	Trusted *string `json:"trusted"`
}

func newCompare(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "compare YOURS THEIRS", Short: "Check that two members have seen the same history", Long: compareHelp,
		Example: "  synod monitor compare monitor theirs.json", Args: command.Args(cobra.ExactArgs(2)),
	}
	p := command.NewPrinter(env, c)
	url := c.Flags().String("url", env.Getenv("SYNOD_URL"), "address of a node (SYNOD_URL)")
	out := c.Flags().String("out", "fork.json", "file for the evidence of a fork")
	timeout := c.Flags().Duration("timeout", command.DefaultTimeout, "time limit")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		yours, theirs, err := readPair(args[0], args[1])
		if err != nil {
			return err
		}
		fork, err := findFork(cmd.Context(), *url, *timeout, yours, theirs.Root)
		if err != nil {
			return err
		}
		result := comparison{Fingerprint: fingerprint(yours), Yours: yours.Root.TxID, Theirs: theirs.Root.TxID, Consistent: fork == nil}
		if fork == nil {
			return p.Line(result, "one history of service %s has both %s and %s", result.Fingerprint, result.Yours, result.Theirs)
		}
		if err := command.KeepTrusted(env.Stderr, *out, nil); err != nil {
			return err
		}
		if err := wholefile.WriteJSON(*out, fork); err != nil {
			return err
		}
		result.ForkFile = *out
		if err := p.Line(result, "fork: the evidence is in %s", *out); err != nil {
			return err
		}
		return hint.Add(command.Unverified(fmt.Errorf("the service has signed %s and %s, which contradict each other", fork.Older.TxID, fork.Newer.TxID)),
			"show the file to the other members: anybody can verify it with the service's certificate")
	}
	return c
}

// readPair reads two states of one identity.
func readPair(a, b string) (yours, theirs *client.State, err error) {
	read := func(name string) (*client.State, error) {
		if info, err := os.Stat(name); err == nil && info.IsDir() {
			name = directory(name).path(stateFile)
		}
		return readState(name)
	}
	if yours, err = read(a); err != nil {
		return nil, nil, err
	}
	if theirs, err = read(b); err != nil {
		return nil, nil, err
	}
	if fingerprint(yours) != fingerprint(theirs) {
		return nil, nil, hint.Add(command.Unverified(fmt.Errorf("%s has the identity %s, and %s has %s", a, fingerprint(yours), b, fingerprint(theirs))),
			"after a recovery, both run synod monitor and compare again. If the identities still differ, you follow two services")
	}
	return yours, theirs, nil
}

// findFork returns nil if one history has both roots. A node can prove only its own history, so
// both are compared with its root.
func findFork(ctx context.Context, url string, timeout time.Duration, yours *client.State, theirs *receipt.SignedRoot) (*receipt.Fork, error) {
	roots := []*receipt.SignedRoot{yours.Root, theirs}
	if theirs.TxID.SeqNo == yours.Root.TxID.SeqNo {
		return relate(ctx, nil, yours.Root, theirs)
	}
	if url == "" {
		return nil, hint.Add(fmt.Errorf("the roots of %s and %s have different sizes, so their comparison needs a proof", yours.Root.TxID, theirs.TxID), "pass the address of a node with --url")
	}
	cl, err := client.Dial(url, client.WithServiceCertificate([]byte(yours.ServiceCertificate)))
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	ctx, cancel := ctxtime.WithTimeout(ctx, timeout)
	defer cancel()
	newest, err := newestRoot(ctx, cl)
	if err != nil {
		return nil, err
	}
	if err := newest.Verify(trusting(yours)); err != nil {
		return nil, command.Unverified(err)
	}
	var lacks error
	for _, root := range roots {
		if root.TxID.SeqNo > newest.TxID.SeqNo {
			lacks = hint.Add(command.Unverified(fmt.Errorf("%s ends at %s, and lacks %s, which the service has signed", url, newest.TxID, root.TxID)),
				"this is a rollback or a fork. To get evidence, ask the node that has served the newer root")
			continue
		}
		fork, err := relate(ctx, cl, root, newest)
		if errors.Is(err, receipt.ErrBadProof) {
			return nil, command.Unverified(err)
		}
		if fork != nil || err != nil {
			return fork, err
		}
	}
	return nil, lacks
}

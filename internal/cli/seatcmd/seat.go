package seatcmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/seat/parties"
)

// New makes synod seat.
func New(env *command.Env) *cobra.Command {
	return command.NewGroup("seat", "Let each party host a node, which returns by itself after a reboot",
		newKeygen(env), newFound(env), newRun(env), newList(env), newShow(env), newAdd(env), newRemove(env))
}

// founders has the flags that describe a new service, besides its party files.
type founders struct {
	threshold int
	actions   []string
}

func addFounders(c *cobra.Command) *founders {
	f := &founders{}
	c.Flags().IntVar(&f.threshold, "recovery-threshold", 0, "for a new service: shares that a recovery needs (default: more than half of the members)")
	c.Flags().StringArrayVar(&f.actions, "actions", nil, "for a new service: `file` with further actions of the constitution; may be repeated")
	return f
}

func (f *founders) service(files []string) (*parties.Service, error) {
	return f.serviceFrom(textfile.Read, files)
}

func (f *founders) serviceFrom(read func(name string) ([]byte, error), files []string) (*parties.Service, error) {
	var all []*parties.Party
	for _, file := range files {
		text, err := read(file)
		if err != nil {
			return nil, fmt.Errorf("read a party file: %w", err)
		}
		party, err := parties.Parse(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		all = append(all, party)
	}
	var actions []string
	for _, file := range f.actions {
		text, err := read(file)
		if err != nil {
			return nil, fmt.Errorf("--actions: %w", err)
		}
		actions = append(actions, string(text))
	}
	return parties.New(all, f.threshold, actions)
}

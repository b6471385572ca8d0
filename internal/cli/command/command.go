package command

import (
	"cmp"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/crypto/attest/snp"
	"synod/internal/member/pemfile"
	"synod/internal/member/state"
)

// Env is the environment of a command: its streams and variables.
type Env struct {
	Stdin io.Reader
	// Stdout and Stderr are for text that people read: see EscapeStreams. Data goes to Raw.
	Stdout, Stderr io.Writer
	Getenv         func(string) string
	// PortalFiles are the files of package portal/dist. Nil: commands serve only the portal's API.
	PortalFiles fs.FS
	// Roots are trusted for simulated hardware, in tests; see snp.Roots. No release sets them.
	Roots snp.Roots
	// AssumeTerminal lets a test play a person, whose answers are the lines of Stdin. No release sets it.
	AssumeTerminal bool

	// OnPrinter is called by NewPrinter. A test uses it to find the code that prints for each command.
	OnPrinter func(*cobra.Command)

	used      contextUse       // see AddContexts
	keys      *pemfile.Keyring // see Keys
	witnessed *witnessed       // see WitnessOutput
	atEnd     error            // see FailAtEnd
}

// RunGroup is the run function of a command that only has subcommands.
func RunGroup(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return c.Help()
	}
	return UnknownCommand(c, args[0])
}

// NewGroup makes a command that only has subcommands.
func NewGroup(use, short string, children ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, RunE: RunGroup, Args: cobra.ArbitraryArgs}
	c.AddCommand(children...)
	return c
}

// neverEmpty are the arguments, as Use spells them, that only a mistake leaves empty. Others can be empty
// on purpose: a TEXT, the present DIR, an optional argument for its default, the server's own RELEASE, or a NAME beside --ids.
var neverEmpty = []string{"BACKUP", "ID", "ISSUER", "MAP", "NETWORK", "OPERATION", "ORGANISATION", "PROPOSAL"}

// Args wraps a check of the number of arguments, so that it fails with a usage error that names
// them: cobra's own error has only their number. It also refuses an empty name.
func Args(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(c *cobra.Command, a []string) error {
		_, wanted, _ := strings.Cut(c.Use, " ")
		if err := check(c, a); err != nil {
			return Usagef(c, "wrong number of arguments: %s; usage: %s", Counted(len(a), "argument"), strings.TrimSpace(c.CommandPath()+" "+wanted))
		}
		words := strings.Split(strings.TrimSuffix(wanted, "..."), " ")
		for i, value := range a {
			if word := words[min(i, len(words)-1)]; value == "" && slices.Contains(neverEmpty, word) {
				return Usagef(c, "%s is empty: if you passed a shell variable, check that it is set", word)
			}
		}
		return nil
	}
}

// ServerData returns the default data directory of a managed service.
func ServerData(env *Env) string { return cmp.Or(env.Getenv("SYNOD_SERVER_DATA"), DefaultServerData) }

// DefaultServerData is the data directory of a user who names none.
const DefaultServerData = "synod-server"

// State returns the directory in which the user's commands remember services.
func (e *Env) State() state.Dir { return state.OfUser(e.Getenv) }

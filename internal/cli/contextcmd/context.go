package contextcmd

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/contexts"
)

// New makes the command synod context.
func New(env *command.Env) *cobra.Command {
	c := command.NewGroup("context", "Contexts: keep a service's address, its trust file and your keys",
		newCreate(env), newUpdate(env), newUse(env), newList(env), newShow(env), newRemove(env))
	c.Long = `Commands take from the current context what you would otherwise pass as --url,
--policy or --service-cert, and --as. Flags and variables override it. --context
or SYNOD_CONTEXT chooses another context, or with "none" no context.`
	return c
}

// shown is a context as commands print it.
type shown struct {
	*contexts.Context
	Current bool `json:"current"`
}

// inUse returns the name of the context that commands in this shell use.
func inUse(env *command.Env, f *contexts.File) string {
	return cmp.Or(env.Getenv("SYNOD_CONTEXT"), f.Current, contexts.None)
}

func newUse(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "use NAME", Short: "Make a context the current one",
		Long:    "The choice holds in all your terminals. With the name none, no context is current.",
		Example: "  synod context use bank", Args: command.Args(cobra.ExactArgs(1)),
	}
	p := command.NewPrinter(env, c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		chosen := &contexts.Context{}
		err := contexts.Open(env.State()).Change(cmd.Context(), func(f *contexts.File) (err error) {
			if a[0] != contexts.None {
				chosen, err = f.Get(a[0])
			}
			if err == nil {
				f.Current = chosen.Name
			}
			return err
		})
		if err != nil {
			return err
		}
		result := map[string]string{"current": chosen.Name}
		command.NoteKeys(env, chosen)
		if chosen.Name == "" {
			return p.Line(result, "no context is current")
		}
		return p.Line(result, "the current context is now %s (%s)", chosen.Name, chosen.URL)
	}
	return c
}

func newList(env *command.Env) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List your contexts", Example: "  synod context list", Args: command.Args(cobra.NoArgs)}
	p := command.NewPrinter(env, c)
	c.RunE = func(*cobra.Command, []string) error {
		f, err := contexts.Open(env.State()).Read()
		if err != nil {
			return err
		}
		list := make([]shown, len(f.Contexts))
		for i := range f.Contexts {
			list[i] = shown{&f.Contexts[i], strings.EqualFold(f.Contexts[i].Name, inUse(env, f))}
		}
		return command.PrintList(p, list, []string{"current", "name", "address", "members"}, func(s shown) []string {
			mark := ""
			if s.Current {
				mark = "*"
			}
			return []string{mark, s.Name, s.URL, s.MemberNames()}
		})
	}
	return c
}

func newShow(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "show [NAME]", Short: "Show a context, by default the current one",
		Example: "  synod context show", Args: command.Args(cobra.MaximumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		f, err := contexts.Open(env.State()).Read()
		if err != nil {
			return err
		}
		name := cmp.Or(cmd.Flags().Arg(0), inUse(env, f))
		if name == contexts.None {
			return hint.Add(errors.New("no context is current"), "choose one with synod context use, or make one with synod context create")
		}
		found, err := f.Get(name)
		if err != nil {
			return err
		}
		err = errors.Join(checkTrust(env, found), checkKeys(env, found.Keys()...))
		if err != nil {
			command.Warn(env, "%v. Repair that with synod context update %s", err, found.Name)
		}
		return p.Line(shown{found, strings.EqualFold(name, inUse(env, f))}, "%s", describe(found))
	}
	return c
}

func describe(c *contexts.Context) string {
	var lines []string
	add := func(label, value string) {
		if value != "" {
			lines = append(lines, fmt.Sprintf("%-12s %s", label, value))
		}
	}
	add("context", c.Name)
	add("address", c.URL)
	add("trust file", c.Policy)
	add("certificate", c.ServiceCert)
	for _, path := range c.Members {
		add("member", path)
	}
	add("user", c.User)
	if c.Managed != nil {
		add("network", c.Managed.Network+" in the resource group "+c.Managed.Group)
		add("server", cmp.Or(c.Managed.Server, c.Managed.Data))
	}
	return strings.Join(lines, "\n")
}

func newRemove(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "remove NAME", Short: "Remove a context",
		Long:    "The service, your keys and your own files stay. What was fetched for the context is deleted.",
		Example: "  synod context remove bank", Args: command.Args(cobra.ExactArgs(1)),
	}
	p := command.NewPrinter(env, c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		store := contexts.Open(env.State())
		wasCurrent := false
		err := store.Change(cmd.Context(), func(f *contexts.File) error {
			found, err := f.Get(a[0])
			if err != nil {
				return err
			}
			wasCurrent = strings.EqualFold(found.Name, inUse(env, f))
			dir := store.Dir(found.Name)
			f.Remove(found.Name)
			return os.RemoveAll(dir)
		})
		if err != nil {
			return err
		}
		if wasCurrent {
			command.NoteKeys(env, &contexts.Context{})
		}
		return p.Line(map[string]string{"removed": a[0]}, "the context %s is removed", a[0])
	}
	return c
}

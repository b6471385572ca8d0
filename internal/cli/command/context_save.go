package command

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/contexts"
)

// ContextSaver is the flag --save-context of a command that makes a service. Without the flag, its methods do nothing.
type ContextSaver struct {
	env     *Env
	command *cobra.Command
	name    string
	saved   *contexts.Context
}

// NewContextSaver adds --save-context.
func NewContextSaver(env *Env, c *cobra.Command) *ContextSaver {
	s := &ContextSaver{env: env, command: c}
	c.Flags().StringVar(&s.name, "save-context", "", "save the service and its keys as the context of this `name`, and make that the current one")
	return s
}

// Wanted reports whether the user has passed the flag.
func (s *ContextSaver) Wanted() bool { return s.command.Flags().Changed("save-context") }

// Check finds out, before the service is made, whether Save would fail.
func (s *ContextSaver) Check(ctx context.Context) error {
	if !s.Wanted() {
		return nil
	}
	err := contexts.CheckName(s.name)
	if err != nil {
		return Usagef(s.command, "--save-context: %w", err)
	}
	return contexts.Open(s.env.State()).Change(ctx, s.checkFree)
}

// checkFree lets a command replace only what an earlier run of it has saved.
func (s *ContextSaver) checkFree(f *contexts.File) error {
	old := f.Find(s.name)
	if old == nil || old.SavedBy == s.command.CommandPath() {
		return nil
	}
	return hint.Add(fmt.Errorf("the context %s exists already", old.Name), "choose another name, or run: synod context remove "+old.Name)
}

// Save saves a context, and makes it the current one.
func (s *ContextSaver) Save(ctx context.Context, c *contexts.Context) error {
	if !s.Wanted() {
		return nil
	}
	c.Name, c.SavedBy = s.name, s.command.CommandPath()
	err := contexts.Open(s.env.State()).Change(ctx, func(f *contexts.File) error {
		err := s.checkFree(f)
		if err != nil {
			return err
		}
		f.Current = c.Name
		return f.Put(c)
	})
	if err != nil {
		return err
	}
	s.saved = c
	Note(s.env, "the current context is now %s. Try: synod status", c.Name)
	NoteKeys(s.env, c)
	return nil
}

// Remove removes the saved context when its service has ended for ever, unless another one has taken its name.
func (s *ContextSaver) Remove(ctx context.Context) {
	if s.saved == nil {
		return
	}
	err := contexts.Open(s.env.State()).Change(context.WithoutCancel(ctx), func(f *contexts.File) error {
		present := f.Find(s.name)
		if present != nil && present.URL == s.saved.URL {
			f.Remove(s.name)
		}
		return nil
	})
	if err != nil {
		Warn(s.env, "the context %s was not removed: %v", s.name, err)
	}
}

// NoteKeys says which keys apply now that a context has become current, and which variables would override it.
// A context without a name stands for none.
func NoteKeys(env *Env, current *contexts.Context) {
	var names []string
	for _, path := range current.Keys() {
		names = append(names, contexts.KeyName(path))
	}
	if len(names) == 0 {
		Note(env, "commands now use none of your keys, unless --as or SYNOD_USER names one")
	} else {
		Note(env, "commands now use these keys: %s", strings.Join(names, ", "))
	}
	if current.Name == "" {
		return
	}
	for _, variable := range []string{"SYNOD_CONTEXT", "SYNOD_URL", "SYNOD_SERVICE_CERT", "SYNOD_POLICY", "SYNOD_USER"} {
		value := env.Getenv(variable)
		if value != "" && value != current.Name {
			Warn(env, "%s is set, and overrides the context in this shell. To end that, run: unset %[1]s", variable)
		}
	}
}

package command

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"synod/internal/cli/contexts"
)

// contextUse is what the running command has taken from a context.
type contextUse struct {
	service *contexts.Context // nil unless it applies to the command's service
	relied  bool              // see UsesContext
	trust   bool              // the trust file or certificate is the context's
	renewed bool              // its renewed copy has taken the place of that trust file
	reached bool              // the command has verified the service, so a later failure is no fault of that copy
	network *contexts.Managed // nil unless it applies to the command's server
	note    string            // explains a failure of the command
}

// UsesContext reports whether the user has named a context, or has left the choice of the service to the current one.
func (e *Env) UsesContext() bool { return e.used.relied }

// Context returns the context that applies to the running command's service, or nil.
func (e *Env) Context() *contexts.Context { return e.used.service }

// ContextNetwork returns the network that a command means if the user names none, or nil.
func (e *Env) ContextNetwork() *contexts.Managed { return e.used.network }

// explainContext follows an error that a context, or its absence, may have caused.
func (e *Env) explainContext(code int) {
	switch {
	case e.used.renewed && !e.used.reached && code == ExitUnverified:
		Note(e, "this command has used the context %s (%s), which has renewed its trust file. If members confirm that they have restored an older backup, run: %s",
			e.used.service.Name, e.used.service.URL, forgetCommand(e.used.service))
	case e.used.trust && (code == ExitUnverified || code == ExitUnreachable):
		Note(e, "this command has used the context %s (%s). To use none, pass --context none", e.used.service.Name, e.used.service.URL)
	case e.used.note != "" && code != ExitUndecided && code != ExitRefused:
		Note(e, "%s", e.used.note)
	}
}

// AddContexts adds --context to all commands below c that name a service or a managed server. Before such
// a command runs, the context fills in what flags and variables have left open.
func AddContexts(env *Env, c *cobra.Command) {
	if c.Name() == "context" { // its flags say what to save
		return
	}
	for _, child := range c.Commands() {
		AddContexts(env, child)
	}
	if !namesService(c) && !namesServer(c) {
		return
	}
	name := c.Flags().String("context", env.Getenv("SYNOD_CONTEXT"), "context to use instead of the current one, or none (SYNOD_CONTEXT)")
	next := c.PreRunE
	c.PreRunE = func(cmd *cobra.Command, args []string) error {
		call := &invocation{env: env, cmd: cmd, args: args, named: *name != ""}
		if call.isBelow("network join") && len(args) > 0 { // the key of a context must not accept an invitation unasked
			return nil
		}
		err := call.apply(*name)
		if err != nil {
			return err
		}
		call.announceSigners()
		if next == nil {
			return nil
		}
		return next(cmd, args)
	}
}

// flagOf returns the flag that a variable stands for, or nil. A context reaches only such flags: where a command
// ignores the variable, as identity history does SYNOD_SERVICE_CERT, its flag has another meaning.
func flagOf(c *cobra.Command, variable string) (found *pflag.Flag) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if strings.Contains(f.Usage, "("+variable+")") {
			found = f
		}
	})
	return found
}

func namesService(c *cobra.Command) bool {
	return flagOf(c, "SYNOD_POLICY") != nil || flagOf(c, "SYNOD_SERVICE_CERT") != nil
}

func namesServer(c *cobra.Command) bool { return flagOf(c, "SYNOD_SERVER") != nil }

// invocation is a parsed command line to which a context may apply.
type invocation struct {
	env   *Env
	cmd   *cobra.Command
	args  []string
	named bool // by --context or SYNOD_CONTEXT; otherwise the context is the current one
}

func (v *invocation) apply(name string) error {
	if name == contexts.None {
		return nil
	}
	file, err := contexts.Open(v.env.State()).Read()
	switch {
	case err != nil && !v.named && v.namesTarget():
		v.env.used.note = err.Error()
		return nil
	case err != nil:
		return err
	case name == "" && file.Current == "":
		return nil
	}
	c, err := file.Get(cmp.Or(name, file.Current))
	if err != nil {
		return err
	}
	if namesServer(v.cmd) {
		err = v.applyServer(c)
	}
	switch {
	case err != nil:
		return err
	case namesService(v.cmd):
		return v.applyService(c)
	case v.env.used.network != nil: // members also prove their keys to the network's server
		v.env.used.service = c
		return v.applyKeys(c)
	}
	return nil
}

// namesTarget reports whether the command can do without a context, so that a damaged one must not stop it.
func (v *invocation) namesTarget() bool {
	if namesServer(v.cmd) {
		return v.hasServer()
	}
	return v.address() != "" || v.hasTrust()
}

// isBelow reports whether the command is one of these, or one of their subcommands.
func (v *invocation) isBelow(paths ...string) bool {
	for _, path := range paths {
		if strings.HasPrefix(v.cmd.CommandPath()+" ", "synod "+path+" ") {
			return true
		}
	}
	return false
}

// given returns the first value that the user has given for a flag, or else that of its variable.
func (v *invocation) given(flag, variable string) string {
	if !v.cmd.Flags().Changed(flag) {
		return v.env.Getenv(variable)
	}
	return cmp.Or(valuesOf(v.cmd.Flags().Lookup(flag))...)
}

// fill acts as if the user had set these variables, except where the user has set them or their flags.
func (v *invocation) fill(variables map[string]string) error {
	getenv := v.env.Getenv
	for variable, value := range variables {
		f := flagOf(v.cmd, variable)
		if f == nil || f.Changed || value == "" || getenv(variable) != "" {
			continue
		}
		err := setValues(f, value)
		if err != nil {
			return err
		}
	}
	v.env.Getenv = func(name string) string { return cmp.Or(getenv(name), variables[name]) }
	return nil
}

func valuesOf(f *pflag.Flag) []string {
	list, ok := f.Value.(pflag.SliceValue)
	if ok {
		return list.GetSlice()
	}
	if f.Value.String() == "" {
		return nil
	}
	return []string{f.Value.String()}
}

// setValues leaves Changed as it is, so that commands treat the values as defaults.
func setValues(f *pflag.Flag, values ...string) error {
	list, ok := f.Value.(pflag.SliceValue)
	if ok {
		return list.Replace(values)
	}
	return f.Value.Set(cmp.Or(values...))
}

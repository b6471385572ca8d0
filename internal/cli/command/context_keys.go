package command

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/contexts"
)

// needsMember reports whether the command cannot do without a member's signature. Where --as is optional,
// as in app verify, a default would sign what the user has not asked for.
func (v *invocation) needsMember() bool {
	changed := v.cmd.Flags().Changed
	onlyReads := v.isBelow("app rollback") && (changed("list") || changed("out"))
	return takesMember(v.cmd) && !changed("digest-out") && !onlyReads
}

// takesMember reports whether a command's usage line demands a member's key.
func takesMember(cmd *cobra.Command) bool {
	return strings.Contains(cmd.Use, " --as MEMBER") || strings.Contains(cmd.Use, " --as VOTER")
}

// defaultKeys returns the keys of a command without --as.
func (v *invocation) defaultKeys(c *contexts.Context) []string {
	switch {
	case v.isBelow("status"):
		return c.Members
	case v.needsMember() && len(c.Members) > 1: // nobody should cast several votes by leaving out a flag
		v.env.used.note = fmt.Sprintf("the context %s has the keys of several members, so choose with --as: %s", c.Name, c.MemberNames())
	case v.needsMember():
		return c.Members
	case !v.env.used.relied: // the remaining commands also work without a key, and a script may mean that
	case v.isBelow("ledger download", "ledger tail") && len(c.Members) > 0:
		return c.Members[:1]
	case v.isBelow("app forward", "entry", "proxy", "receipt get") && c.User != "" && !v.cmd.Flags().Changed("token-file"):
		return []string{c.User}
	}
	return nil
}

// KeyPath returns the path of the context's key with this name. It returns any other name as it is.
func (e *Env) KeyPath(name string) string {
	c := e.used.service
	if c == nil || c.Key(name) == "" {
		return name
	}
	if !e.used.relied {
		_, err := e.Keys().Open(name)
		if !errors.Is(err, fs.ErrNotExist) { // a script means its own files
			return name
		}
	}
	return c.Key(name)
}

func (v *invocation) applyKeys(c *contexts.Context) error {
	as := v.cmd.Flags().Lookup("as")
	if as == nil {
		return nil
	}
	keys := valuesOf(as)
	for i, name := range keys {
		keys[i] = v.env.KeyPath(name)
	}
	if len(keys) == 0 && !as.Changed {
		keys = v.defaultKeys(c)
	}
	for _, path := range keys {
		if !slices.Contains(c.Keys(), path) || v.isBelow("status") { // status reports such a key, and goes on
			continue
		}
		_, err := v.env.Keys().Open(path)
		if err != nil {
			return hint.Add(fmt.Errorf("the key %s of the context %s: %w", contexts.KeyName(path), c.Name, err),
				fmt.Sprintf("if the key has moved, pass its new place to synod context update %s, with --as or --user", c.Name))
		}
	}
	if len(keys) == 0 {
		return nil
	}
	return setValues(as, keys...)
}

// announceSigners says as whom and where a command signs, which its command line need not show.
func (v *invocation) announceSigners() {
	as, c := v.cmd.Flags().Lookup("as"), v.env.used.service
	signs := (v.needsMember() && !v.isBelow("member check-key", "recovery share get")) || v.isBelow("app verify", "user renew", "keeper vouch")
	if as == nil || !signs || (c == nil && !v.env.OnTerminal()) {
		return
	}
	var signers []string
	for _, path := range valuesOf(as) {
		key, err := v.env.Keys().Open(path)
		if err != nil {
			return // the command reports it
		}
		signers = append(signers, fmt.Sprintf("%s (%s)", contexts.KeyName(path), ShortID(string(key.ID()))))
	}
	if len(signers) == 0 {
		return
	}
	where := "the managed server"
	if namesService(v.cmd) {
		where = cmp.Or(v.address(), DefaultURL)
	}
	line := "signing as " + strings.Join(signers, ", ") + " at " + where
	if c != nil {
		line += " (context " + c.Name + ")"
	}
	_, _ = fmt.Fprintln(v.env.Stderr, line)
}

package command

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/member/candidate"
	"synod/internal/member/pemfile"
	"synod/internal/member/state"
)

// OpenKeys gives a command its keyring. Its questions and its key helpers end with ctx.
func (e *Env) OpenKeys(ctx context.Context) {
	e.keys = &pemfile.Keyring{
		Context: ctx, Getenv: e.Getenv, ConfigDir: ConfigDir(e.Getenv), Pause: PauseTimeouts,
		// A key helper is the user's own program. It may draw a prompt, and its writes may split a character.
		Stderr: unescaped(e.Stderr),
		Ask:    func(prompt string) ([]byte, error) { return ReadSecret(ctx, e, prompt) },
	}
}

// Keys returns the keyring, which opens the names of --as.
func (e *Env) Keys() *pemfile.Keyring {
	if e.keys == nil { // a test runs one command by itself
		e.OpenKeys(context.Background())
	}
	return e.keys
}

// warnOfBoundShares tries the share of each member whose key helper takes no OAEP label. The others can bind the
// shares without that member, who would otherwise learn of it in a recovery.
func warnOfBoundShares(ctx context.Context, env *Env, cl *client.Client) {
	for _, key := range env.Keys().WithoutLabels() {
		decrypter, err := key.Decrypter("")
		if err == nil {
			_, err = candidate.TryShare(ctx, cl, key.ID(), decrypter)
		}
		if errors.Is(err, candidate.ErrUnusableShare) {
			Warn(env, "%s could not help in a recovery: its key helper fails at its share. If the members have passed set_bound_shares, "+
				"they must undo that, or give it another encryption key. See docs/reference/formats/key-helpers.md#bound-shares", key.Name)
		}
	}
}

// credentialOf returns the first key of a command's --as. A command that signs nothing asks for a passphrase, or runs a
// key helper, only if the user has named the key on the command line.
func (n *Conn) credentialOf(env *Env, cmd *cobra.Command) state.Credential {
	return func() ([]client.Option, error) {
		as := cmd.Flags().Lookup("as")
		if as == nil || len(valuesOf(as)) == 0 {
			return nil, errors.New("the command names no key")
		}
		key, err := env.Keys().Open(valuesOf(as)[0])
		if err != nil {
			return nil, err
		}
		if n.SignsNothing && !as.Changed && !key.IsInTheClear() {
			return nil, errors.New("the context's key is locked")
		}
		option, err := key.ClientCertificate()
		return []client.Option{option}, err
	}
}

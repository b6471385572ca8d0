package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"synod/internal/base/hint"
)

var (
	// ErrDeclined is the error of a question that was not answered with yes.
	ErrDeclined = errors.New("cancelled, because you did not answer yes")
	// ErrNoTerminal says that there is nobody to ask for a secret.
	ErrNoTerminal = errors.New("standard input is not a terminal")
)

// OnTerminal reports whether a person sees what the command prints. The command may still be part of a
// script, so it may show more, but must not wait for an answer.
func (e *Env) OnTerminal() bool {
	return e.AssumeTerminal || (IsTerminal(e.Stdin) && IsTerminal(Unwrapped(e.Stdout)) && IsTerminal(Unwrapped(e.Stderr)))
}

// Interactive reports whether a person has typed the command at a terminal, and so can answer a question.
func (e *Env) Interactive() bool {
	return e.AssumeTerminal || (e.OnTerminal() && isTyped())
}

// AddYes adds --yes, which answers the questions of Confirm, unless the command has it already.
func AddYes(c *cobra.Command) {
	if c.Flags().Lookup("yes") == nil {
		c.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	}
}

// Asks reports whether Confirm would ask.
func Asks(env *Env, c *cobra.Command) bool { return env.Interactive() && !hasYes(c) }

func hasYes(c *cobra.Command) bool {
	yes := c.Flags().Lookup("yes")
	return yes != nil && yes.Value.String() == "true"
}

// Confirm asks a question on standard error, and returns ErrDeclined unless the answer is yes.
// In a script and with --yes, it asks nothing and returns nil. So it only catches a slip of the hand: see ConfirmWarning.
func Confirm(env *Env, c *cobra.Command, question string) error {
	if !Asks(env, c) {
		return nil
	}
	answer, err := ReadLine(c.Context(), env, question+" [y/N] ")
	if err != nil {
		return err
	}
	switch strings.ToLower(strings.TrimSpace(answer)) {
	case "y", "yes":
		return nil
	}
	return ErrDeclined
}

// ConfirmWarning is Confirm for a danger that a check has found. Only an answer or --yes accepts it, so a script without --yes is refused.
func ConfirmWarning(env *Env, c *cobra.Command, question string) error {
	if !env.Interactive() && !hasYes(c) {
		return hint.Add(errors.New("nothing was done, because nobody has confirmed the warning"), "to go on anyway, pass --yes")
	}
	return Confirm(env, c, question)
}

// ReadLine prints a prompt on standard error, and returns the next line of standard input.
func ReadLine(ctx context.Context, env *Env, prompt string) (string, error) {
	line, err := askLine(ctx, env, prompt, func() ([]byte, error) { return nextLine(env.Stdin) })
	return string(line), err
}

// ReadSecret is ReadLine without echo. It also asks within a script, which cannot go on without the secret.
// If standard input is no terminal, it returns ErrNoTerminal.
func ReadSecret(ctx context.Context, env *Env, prompt string) ([]byte, error) {
	if env.AssumeTerminal {
		line, err := ReadLine(ctx, env, prompt)
		return []byte(line), err
	}
	file, ok := env.Stdin.(*os.File)
	if !ok {
		return nil, ErrNoTerminal
	}
	fd := int(file.Fd()) //nolint:gosec // a descriptor fits
	state, err := term.GetState(fd)
	if err != nil {
		return nil, ErrNoTerminal
	}
	secret, err := askLine(ctx, env, prompt, func() ([]byte, error) { return term.ReadPassword(fd) })
	_, _ = fmt.Fprintln(env.Stderr)
	// After Ctrl-C, ReadPassword is still waiting, and the shell would be left without echo.
	return secret, errors.Join(err, term.Restore(fd, state))
}

func askLine(ctx context.Context, env *Env, prompt string, read func() ([]byte, error)) ([]byte, error) {
	resume := PauseTimeouts()
	defer resume()
	_, _ = fmt.Fprint(env.Stderr, prompt)
	type answer struct {
		text []byte
		err  error
	}
	typed := make(chan answer, 1)
	// Goroutine: ends with the line, or with the process, which Ctrl-C must be able to end.
	go func() {
		text, err := read()
		typed <- answer{text, err}
	}()
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case a := <-typed:
		return a.text, a.err
	}
}

// nextLine reads byte by byte, because a buffer would swallow the answer to the next question.
func nextLine(in io.Reader) ([]byte, error) {
	var line []byte
	var b [1]byte
	for {
		_, err := io.ReadFull(in, b[:])
		switch {
		case errors.Is(err, io.EOF):
			return line, nil
		case err != nil:
			return nil, fmt.Errorf("read the answer: %w", err)
		case b[0] == '\n':
			return line, nil
		case b[0] != '\r':
			line = append(line, b[0])
		}
	}
}

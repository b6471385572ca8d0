package command

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"
)

func TestOnlyAPersonIsAsked(t *testing.T) {
	c := &cobra.Command{}
	c.SetContext(t.Context())
	env := &Env{Stdin: strings.NewReader("no\nY\r\n\n"), Stderr: io.Discard}
	if err := Confirm(env, c, "Go on?"); err != nil {
		t.Errorf("in a script: got %v, want no question", err)
	}
	if _, err := ReadSecret(t.Context(), env, "Passphrase: "); !errors.Is(err, ErrNoTerminal) {
		t.Errorf("in a script: got %v, want %v", err, ErrNoTerminal)
	}
	env.AssumeTerminal = true
	for i, want := range []error{ErrDeclined, nil, ErrDeclined, ErrDeclined} {
		if err := Confirm(env, c, "Go on?"); !errors.Is(err, want) {
			t.Errorf("answer %d: got %v, want %v", i, err, want)
		}
	}
}

func TestTimeAtAPromptDoesNotCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		limited, cancel := WithTimeout(t.Context(), time.Minute)
		defer cancel()
		request, stop := context.WithCancel(limited)
		defer stop()
		in, keyboard := io.Pipe()
		time.AfterFunc(time.Hour, func() { _ = keyboard.Close() })
		if _, err := ReadLine(request, &Env{Stdin: in, Stderr: io.Discard}, "Go on? "); err != nil {
			t.Fatal(err)
		}
		<-request.Done()
		if took := time.Since(began); took != time.Hour+time.Minute || !errors.Is(request.Err(), context.DeadlineExceeded) {
			t.Errorf("got %v after %v, want the deadline after 61 minutes", request.Err(), took)
		}
	})
}

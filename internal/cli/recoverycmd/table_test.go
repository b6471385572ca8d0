package recoverycmd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/lab/recoveries"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/member/records"
)

// laptop is a member's machine that has made the visits of a story, and now faces the recovering node.
type laptop struct {
	dir, url string
	story    *recoveries.Story
	// typed is what a person answers at a terminal. Without it, a script runs the commands.
	typed string
}

func (l *laptop) env() *command.Env {
	getenv := func(name string) string { return map[string]string{"XDG_STATE_HOME": l.dir}[name] }
	return &command.Env{Getenv: getenv, Roots: recoveries.Roots()}
}

func (l *laptop) file(name string) string { return filepath.Join(l.dir, name) }

func newLaptop(t *testing.T, story *recoveries.Story) *laptop {
	t.Helper()
	ctx := t.Context()
	address := recoveries.Listen(t)
	cl := address.Show(t, story.First)
	l := &laptop{dir: t.TempDir(), url: cl.URL(), story: story}
	dir := l.env().State()
	member := records.Member{State: dir, Client: cl, ID: recoveries.MemberID}
	testkit.Must(member.Begin(ctx, nil))
	trust := testkit.Must(records.TrustFile(ctx, cl, story.Policy)).Policy
	for _, visit := range story.Visits {
		cl = address.Show(t, visit.Node)
		if visit.VotesFor != "" {
			testkit.NoError(t, dir.SaveVote(ctx, cl, recoveries.ProposalID, []byte(visit.VotesFor)))
		}
		save := dir.Refresh
		if !visit.Acts {
			save = func(ctx context.Context, cl *client.Client) error { return dir.Follow(ctx, cl, trust) }
		}
		err := save(ctx, cl)
		if (err != nil) != visit.WithholdsJoinPolicy {
			t.Fatalf("the visit to %s has ended with the error %v", visit.Key, err)
		}
	}
	address.Show(t, story.Recovering)
	encryptionKey, _ := recoveries.EncryptionKey()
	for name, text := range map[string]string{
		"member_cert.pem": recoveries.Member.CertPEM, "member_privk.pem": recoveries.Member.KeyPEM, "member_enc_privk.pem": testkit.Must(identity.KeyPEM(encryptionKey)),
		"trust.json": string(testkit.Must(trust.Encode())), "lost.pem": story.First.Certificate(), "next.pem": story.Recovering.Certificate(),
	} {
		testkit.NoError(t, os.WriteFile(l.file(name), []byte(text), 0o600))
	}
	return l
}

// terminal interrupts a command that would wait two minutes for a host, or for an opening.
type terminal struct {
	strings.Builder
	interrupt context.CancelFunc
}

func (w *terminal) Write(text []byte) (int, error) {
	if strings.Contains(string(text), errNoHostYet.Error()) || strings.Contains(string(text), "waiting until the service is open") {
		w.interrupt()
	}
	return w.Builder.Write(text)
}

var neededFlags = regexp.MustCompile(`pass (?:--accept-loss (\d+))? ?(--accept-changes)?[ 0-9a-f]*$`)

// run returns all that a command has said, and what it needs in the words of recoveries.Row.
func (l *laptop) run(t *testing.T, args ...string) (said, needs string) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	out := &terminal{interrupt: cancel}
	env := l.env()
	env.Stdout, env.Stderr = out, out
	env.Stdin, env.AssumeTerminal = strings.NewReader(l.typed), l.typed != ""
	c := New(env)
	c.SilenceErrors, c.SilenceUsage = true, true
	c.SetArgs(append(args, "--as", l.file("member"), "--url", l.url, "--policy", l.file("trust.json")))
	err := c.ExecuteContext(ctx)
	said = fmt.Sprint(out.String(), err, "\n", hint.Of(err))
	flags := neededFlags.FindStringSubmatch(hint.Of(err))
	switch {
	case l.story.Recovering.TakeShare():
		return said, "-"
	case strings.Contains(hint.Of(err), "--replace-original"):
		return said, "replace"
	case flags == nil:
		return said, "refused"
	case flags[2] == "":
		return said, flags[1]
	case flags[1] == "":
		return said, "id"
	}
	return said, flags[1] + "+id"
}

func (l *laptop) check(t *testing.T, kinds, want string, args ...string) {
	t.Helper()
	said, needs := l.run(t, args...)
	recoveries.CheckKinds(t, said, kinds)
	if needs != want {
		t.Errorf("got %q, want %q:\n%s", needs, want, said)
	}
}

func TestTableOfRecoveries(t *testing.T) {
	tier.Check(t)
	tier.WithoutDetector(t)
	for _, story := range recoveries.Stories(t, recoveries.Approve) {
		t.Run("approve/"+story.String(), func(t *testing.T) {
			args := []string{"approve", "--no-wait"}
			if story.Named {
				args = append(args, "--fingerprint", story.Recovering.Key)
			}
			newLaptop(t, story).check(t, story.Kinds, story.Approve, args...)
		})
	}
	for _, story := range recoveries.Stories(t, recoveries.Step) {
		t.Run("share submit/"+story.String(), func(t *testing.T) {
			l := newLaptop(t, story)
			l.check(t, story.StepKinds(), story.Step, "share", "submit", "--service-cert", l.file("next.pem"), "--previous-identity", l.file("lost.pem"))
		})
	}
}

func TestOnlyAShareOfTheServiceIsSent(t *testing.T) {
	tier.Check(t)
	tier.WithoutDetector(t)
	for _, name := range []string{"approve", "share submit"} {
		for _, story := range recoveries.ShareStories() {
			t.Run(name+"/"+story.String(), func(t *testing.T) {
				l := newLaptop(t, story.Story)
				args := []string{"approve", "--no-wait"}
				if name != "approve" {
					args = []string{"share", "submit", "--service-cert", l.file("next.pem"), "--previous-identity", l.file("lost.pem")}
				}
				said, needs := l.run(t, args...)
				isRefused := strings.Contains(said, "the share is not of the service")
				if (needs == "-") != story.IsOwn || isRefused == story.IsOwn {
					t.Errorf("got %q, want the share sent: %t:\n%s", needs, story.IsOwn, said)
				}
			})
		}
	}
}

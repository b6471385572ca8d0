package recoverycmd

import (
	"regexp"
	"strings"
	"testing"
)

var digest = regexp.MustCompile(`[0-9a-f]{64}`)

// hasDigest passes over the service's new key, which the result names.
func (l *laptop) hasDigest(said string) bool {
	return digest.MatchString(strings.ReplaceAll(said, l.story.Recovering.Key, ""))
}

func TestPersonAnswersAQuestionAndPastesNothing(t *testing.T) {
	const question = "[y/N]"
	for _, step := range []bool{false, true} {
		l := newLaptop(t, storyNamed("a dropped vote (hardware)"))
		args := []string{"approve", "--no-wait"}
		if step {
			args = []string{"share", "submit", "--service-cert", l.file("next.pem"), "--previous-identity", l.file("lost.pem")}
		}
		for _, c := range []struct{ typed, want string }{{"n\n", "refused"}, {"y\n", "-"}} {
			l.typed = c.typed
			said, needs := l.run(t, args...)
			asked := strings.Count(said, question) == 1 && strings.Contains(said, "the members have changed")
			if needs != c.want || !asked || l.hasDigest(said) {
				t.Errorf("%s, answered with %q: got %q, want %q after one question without a digest:\n%s", args[0], c.typed, needs, c.want, said)
			}
		}
	}
}

func TestNoAnswerAcceptsALoss(t *testing.T) {
	l := newLaptop(t, storyNamed("removed code, cut (hardware)"))
	l.typed = "y\n"
	l.check(t, "loss machine join_policy", "4", "approve", "--no-wait")
	l.check(t, "machine join_policy", "-", "approve", "--no-wait", "--accept-loss", "4")
}

func TestHonestUseOfVirtualNodesGivesNoWarning(t *testing.T) {
	for _, name := range []string{"honest", "a vote that has passed", "a rejected vote", "a silent keeper", "no state", "a newer join policy"} {
		l := newLaptop(t, storyNamed(name+" (virtual)"))
		l.typed = "n\n"
		said, needs := l.run(t, "approve", "--no-wait")
		if needs != "-" || strings.Contains(said, "warning") || l.hasDigest(said) {
			t.Errorf("%s: got %q, want a share, no digest, and no warning:\n%s", name, needs, said)
		}
	}
}

func TestVoteWithoutEffectIsAQuestionOnVirtualNodesToo(t *testing.T) {
	l := newLaptop(t, storyNamed("a vote without effect (virtual)"))
	l.typed = "n\n"
	said, needs := l.run(t, "approve", "--no-wait")
	if needs != "refused" || !strings.Contains(said, "you have voted for proposal") {
		t.Errorf("got %q, want a refusal after a question about the vote:\n%s", needs, said)
	}
}

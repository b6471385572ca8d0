//go:build e2e && linux

package year

import (
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// person is the operator, a member, or the owner of a client. Each has a machine of its own.
type person struct {
	name, dir string

	// The rest is for members.
	key, id       string // key is the value of --as
	joinsAt       int    // the event from which on it activates that key
	activated     bool
	keeperIsSetUp bool
	keeper        *exec.Cmd // nil while it is down
	awayUntil     int       // the event at which it returns. Its keeper runs meanwhile

	approval         *approval
	approved         string // has the keys of all recoveries that it has approved
	undecidedRemoval bool   // it has voted for one since its last approval
	mayHaveSeenLoss  bool   // a restore may contradict its trusted state, and it has not voted since
}

func (m *person) keeperDir() string { return m.key + "-keeper" }

func (w *world) newPerson(name string) *person {
	p := &person{name: name, dir: filepath.Join(w.home.dir, name)}
	testkit.NoError(w.t, os.Mkdir(p.dir, 0o700))
	return p
}

func (w *world) newMember() *person { return w.withNewKey(w.newPerson(fmt.Sprint("member", w.keys))) }

// withNewKey makes keys on a person's machine, and returns the member that they will be. Others get the public halves.
func (w *world) withNewKey(p *person) *person {
	m := &person{name: p.name, dir: p.dir, key: fmt.Sprint("member", w.keys), joinsAt: w.begun, mayHaveSeenLoss: p.mayHaveSeenLoss}
	w.keys++
	w.mustWith(m, *binFlag, "member", "keygen", "--name", m.key, "--enc-key")
	w.handOver(m, m.key+"_cert.pem", w.dir)
	w.handOver(m, m.key+"_enc_pubk.pem", w.dir)
	block, _ := pem.Decode([]byte(harness.ReadText(w.t, w.certificateOf(m))))
	m.id = fmt.Sprintf("%x", sha256.Sum256(block.Bytes))
	block, _ = pem.Decode([]byte(harness.ReadText(w.t, filepath.Join(m.dir, m.key+"_enc_privk.pem"))))
	w.shareKeys[m.id], _ = testkit.Must(x509.ParsePKCS8PrivateKey(block.Bytes)).(*rsa.PrivateKey)
	return m
}

func (w *world) certificateOf(m *person) string   { return filepath.Join(w.dir, m.key+"_cert.pem") }
func (w *world) encryptionKeyOf(m *person) string { return filepath.Join(w.dir, m.key+"_enc_pubk.pem") }

// handOver copies a person's file into a directory, where it outlasts a power cut.
func (w *world) handOver(from *person, file, dir string) {
	copied := testkit.Must(os.OpenFile(filepath.Join(dir, file), os.O_CREATE|os.O_WRONLY, 0o600))
	_, err := copied.WriteString(harness.ReadText(w.t, filepath.Join(from.dir, file)))
	testkit.NoError(w.t, errors.Join(err, copied.Sync(), copied.Close()))
}

func (w *world) voters() []*person {
	return slices.DeleteFunc(slices.Clone(w.members), func(m *person) bool { return !m.activated })
}

// present returns the voters who are not away. Of two, nobody can be missed.
func (w *world) present() []*person {
	voters := w.voters()
	if len(voters) <= 2 {
		return voters
	}
	return slices.DeleteFunc(voters, func(m *person) bool { return m.awayUntil > w.begun })
}

func (w *world) shuffled(people []*person) []*person {
	w.random.Shuffle(len(people), func(i, j int) { people[i], people[j] = people[j], people[i] })
	return people
}

// isDue reports whether a member should be active by now, and have a keeper.
func (w *world) isDue(m *person) bool { return m.joinsAt <= w.begun }

// newKeysJoin has members activate their new keys, and set up their keepers.
func (w *world) newKeysJoin() error {
	for _, m := range w.members {
		if !w.isDue(m) || m.keeperIsSetUp {
			continue
		}
		if !m.activated {
			_, err := w.obey(m, "member", "activate", "--as", m.key, "--policy", trustFile)
			if err != nil {
				return err
			}
			m.activated = true
		}
		err := w.setUpKeeper(m)
		w.countKeepers()
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *world) setUpKeeper(m *person) error {
	w.kill(&m.keeper)
	_, err := w.obey(m, "keeper", "setup", "--as", m.key, "--dir", m.keeperDir(), "--policy", trustFile, "--host", "operator",
		"--wait", "2s", "--timeout", "1m") // on a busy machine, a step can take longer than the usual ten seconds
	if err == nil {
		m.keeperIsSetUp = true
	}
	if m.keeperIsSetUp {
		w.startKeeper(m)
	}
	return err
}

func (w *world) startKeeper(m *person) {
	m.keeper = w.start(m, m.keeperDir(), m.dir, *binFlag, "keeper", "run", "--dir", m.keeperDir())
}

func (w *world) startKeepers() {
	for _, m := range w.members {
		if m.keeperIsSetUp && m.keeper == nil {
			w.startKeeper(m)
		}
	}
}

func (w *world) signalKeepers(signal syscall.Signal) {
	for _, m := range w.members {
		if m.keeper != nil {
			w.signal(m.keeper.Process.Pid, signal)
		}
	}
}

// countKeepers reports whether a majority of the voters run their keepers. If not, the episode remembers that.
// A new key counts as soon as it is due, because a replacement has its vote at once.
func (w *world) countKeepers() (enough bool) {
	running, voters := 0, 0
	for _, m := range w.members {
		if w.isDue(m) {
			voters++
		}
		if m.keeper != nil {
			running++
		}
	}
	enough = 2*running > voters
	w.episode.fewKeepers = w.episode.fewKeepers || !enough
	return enough
}

package state

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"

	"synod"
	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/consortium/servicefile"
	"synod/internal/consortium/signing"
	"synod/internal/store/founding"
	"synod/receipt"
)

// mark is the newest committed transaction that one source has for one key. It has an anchor, a root, or both, unless a command has only shown it.
type mark struct {
	key string
	// Either part names a field of the key's own file, or file is another one.
	part, file string
	tx         synod.TxID
	anchor     *founding.Anchor
	root       *receipt.SignedRoot
	// replacedBy is set instead of these if the file says that another key has followed.
	replacedBy string
}

// The values of mark.part. Files of 0.6.0 have settled marks under these names.
const (
	partAnchor = oldAnchors
	partNewest = oldSeen
	partShown  = oldShown
	partOthers = "others"
)

// isShown reports whether a mark has only a node's word, without an anchor or a root.
func (m mark) isShown() bool { return m.anchor == nil && m.root == nil && !m.tx.IsZero() }

// name stays the same if the directory moves.
func (m mark) name() string {
	name := m.part + "/" + m.key + ".json " + m.key
	if m.file != "" {
		name = filepath.Base(filepath.Dir(m.file)) + "/" + filepath.Base(m.file) + " " + m.key
	}
	if m.part == partOthers {
		return name + " " + m.value()
	}
	if m.isShown() {
		return fmt.Sprintf("%s %d", name, m.tx.View)
	}
	return name
}

// value tells apart two histories that use the same transaction ID.
func (m mark) value() string {
	switch {
	case m.root != nil:
		return fmt.Sprintf("%s %x", m.tx, m.root.Root[:])
	case m.anchor != nil:
		return fmt.Sprintf("%s %s", m.tx, m.anchor.Statement)
	case m.isShown():
		return m.tx.String()
	}
	return m.replacedBy
}

func (m *memory) hasSettled(x mark) bool { return m.Settled[x.name()] == x.value() }

// settle leaves out the mark of Newest, which stands for all others from now on.
func (m *memory) settle(marks []mark) {
	if m.Settled == nil {
		m.Settled = map[string]string{}
	}
	for _, x := range marks {
		if x.part != partNewest || x.key != m.Key {
			m.Settled[x.name()] = x.value()
		}
	}
}

// dropSettled removes the transactions that have only waited for a comparison.
func (m *memory) dropSettled() {
	m.Shown = slices.DeleteFunc(m.Shown, func(tx servicefile.Transaction) bool { return m.hasSettled(m.markOfShown(tx)) })
	m.Others = slices.DeleteFunc(m.Others, func(s servicefile.State) bool {
		x := m.markOf(partOthers, s)
		settled := m.hasSettled(x)
		delete(m.Settled, x.name())
		return settled
	})
}

func (m *memory) markOf(part string, s servicefile.State) mark {
	return mark{key: m.Key, part: part, tx: s.Anchor.Committed, anchor: s.Anchor, root: s.Root}
}

func (m *memory) markOfShown(tx servicefile.Transaction) mark {
	return mark{key: m.Key, part: partShown, tx: tx.TxID}
}

func (m *memory) ownMarks() []mark {
	var marks []mark
	for _, tx := range m.Shown {
		marks = append(marks, m.markOfShown(tx))
	}
	if m.Newest != nil {
		marks = append(marks, m.markOf(partNewest, servicefile.State{Anchor: m.Newest, Root: m.Root}))
	}
	if m.Anchor != nil {
		marks = append(marks, m.markOf(partAnchor, servicefile.State{Anchor: m.Anchor}))
	}
	for _, s := range m.Others {
		marks = append(marks, m.markOf(partOthers, s))
	}
	return marks
}

// known is all that the directory has about one key.
type known struct {
	*memory
	marks   []mark
	records []*signing.Record
	// noted says that a member has voted for the recovery that made the key, and isCopy that the original goes on.
	noted, isCopy bool
}

func (d Dir) read(key string) (*known, error) {
	k, err := d.readDespiteAnchor(key)
	if err != nil {
		return nil, err
	}
	return k, k.anchorDamage
}

func (d Dir) readDespiteAnchor(key string) (*known, error) {
	m, err := d.memory(key)
	if err != nil {
		return nil, err
	}
	k := &known{memory: m, marks: m.ownMarks()}
	for _, file := range d.jsonFiles("records") {
		k.addRecords(file)
	}
	for _, file := range slices.Concat(d.jsonFiles("entry"), d.jsonFiles("proxy")) {
		err = k.addClientState(file)
		if err != nil && filepath.Base(file) == k.Key+".json" { // another service's damaged file must not stop this one
			return nil, err
		}
	}
	return k, nil
}

// addRecords passes over a damaged file, which the commands that sign report.
func (k *known) addRecords(file string) {
	text, err := textfile.Read(file)
	if err != nil || !bytes.Contains(text, []byte(k.Key)) { // parsing verifies signatures, which takes time
		return
	}
	all, err := sharedRecords(text)
	if err != nil {
		return
	}
	k.isCopy = k.isCopy || all.IsCopy(k.Key)
	k.noted = k.noted || slices.ContainsFunc(all.Candidates, func(c signing.Candidate) bool { return c.Key == k.Key })
	r := all.Of(k.Key)
	if r == nil {
		return
	}
	k.records = append(k.records, r)
	m := mark{key: k.Key, file: file, tx: r.Root.TxID, root: r.Root}
	if lastKey(r) != k.Key {
		m = mark{key: k.Key, file: file, replacedBy: lastKey(r)}
	}
	k.marks = append(k.marks, m)
}

func lastKey(r *signing.Record) string { return r.Keys[len(r.Keys)-1].Fingerprint }

// addClientState goes by the certificate, because a file keeps its name through recoveries.
func (k *known) addClientState(file string) error {
	var s client.State
	err := readJSON(file, &s)
	if err != nil || s.Root == nil {
		return err
	}
	key, err := keyOf([]byte(s.ServiceCertificate))
	if err == nil && key != k.Key {
		return nil
	}
	err = verifyRoot(s.Root, []byte(s.ServiceCertificate))
	if err != nil {
		return fmt.Errorf("%s: %w: restore the file, or remove it", file, err)
	}
	k.marks = append(k.marks, mark{key: key, file: file, tx: s.Root.TxID, root: s.Root})
	return nil
}

// readWithSuccessors also reads each key that has replaced one of these. A host could otherwise recover an
// old key a second time, and so drop all that happened under the first successor.
func (d Dir) readWithSuccessors(keys []string, except string) ([]*known, error) {
	var all []*known
	done := map[string]bool{"": true, except: true}
	for queue := slices.Clone(keys); len(queue) > 0; queue = queue[1:] {
		if done[queue[0]] {
			continue
		}
		done[queue[0]] = true
		k, err := d.read(queue[0])
		if err != nil {
			return nil, err
		}
		all = append(all, k)
		queue = append(queue, k.ReplacedBy)
		for _, r := range k.records {
			queue = append(queue, lastKey(r))
		}
	}
	return all, nil
}

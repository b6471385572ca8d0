package state

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
	"time"

	"synod"
	"synod/internal/base/textfile"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/trusted"
	"synod/internal/store/founding"
	"synod/receipt"
)

const memoryVersion = 1

// memory is what no released file says about one key of a service.
type memory struct {
	Version int `json:"version"`
	// Newest is what any connection has last verified. The anchor's file follows only the member's own acts,
	// because a recovery takes its digests as known to the member.
	Newest *founding.Anchor    `json:"newest,omitempty"`
	Root   *receipt.SignedRoot `json:"root,omitempty"` // of Newest
	At     time.Time           `json:"at,omitzero"`

	// Stored is only read, while the key has no file with a baseline.
	recovery.Stored

	Votes  []vote          `json:"votes,omitempty"`
	Passed []recovery.Vote `json:"passed,omitempty"`
	// Inherited has the proposals whose votes were copied from earlier keys, so that each is copied once.
	Inherited []string `json:"inherited,omitempty"`

	// ReplacedBy is the key to which a trust file has led from this one.
	ReplacedBy string `json:"replaced_by,omitempty"`
	// Accepted is the digest of the founding statement that the member has approved, or whose loss it has accepted.
	Accepted string `json:"accepted,omitempty"`
	// Consents has recovery.Seen.Accepted.
	Consents map[synod.MemberID][]string `json:"consents,omitempty"`
	// Settled has the marks that Newest extends, or that the member has given up.
	Settled map[string]string `json:"settled,omitempty"`
}

// Seen returns the strictest facts that the directory has about a service's key. They are empty for an unknown
// key.
func (d Dir) Seen(key string) (*recovery.Seen, error) {
	k, err := d.read(key)
	if err != nil {
		return nil, err
	}
	return d.seenOf(k)
}

// SeenWith is Seen with the anchor of another file. That is also the way around a damaged anchor, but
// around no other damaged file: those have the bans and the votes.
func (d Dir) SeenWith(key, anchorFile string) (*recovery.Seen, error) {
	k, err := d.readDespiteAnchor(key)
	if err != nil {
		return nil, err
	}
	seen, err := d.seenOf(k)
	if err != nil {
		return nil, err
	}
	seen.Anchor, err = ReadAnchor(anchorFile)
	return seen, err
}

func (d Dir) seenOf(k *known) (*recovery.Seen, error) {
	baseline, err := d.Baseline(k.key)
	if err != nil {
		return nil, err
	}
	seen := &recovery.Seen{
		Anchor: k.anchor, Latest: k.Newest, Baseline: baseline, Votes: k.votes(),
		At: k.At, ReplacedBy: k.ReplacedBy, Passed: k.Passed, Accepted: k.Consents,
	}
	seen.JoinPolicyOutdated = k.Newest != nil && isOnHardware(k.Newest, baseline) && (k.Newest.Tables.JoinPolicy != baseline.ShownDigest || k.hasShownLaterRules())
	seen.Committed, seen.OtherViews = k.committed()
	if k.anchor != nil && (k.Newest == nil || k.anchor.Committed.SeqNo > k.Newest.Committed.SeqNo) {
		info, err := os.Stat(d.AnchorFile(k.key)) // earlier releases save no time
		if err != nil {
			return nil, err
		}
		seen.At = info.ModTime()
	}
	return seen, nil
}

// isOnHardware does not rest on the anchor alone, which is the service's word.
func isOnHardware(a *founding.Anchor, b recovery.Baseline) bool { return a.Hardware || b.IsKnown() }

func (m *memory) votes() []recovery.Vote {
	var votes []recovery.Vote
	for _, v := range m.Votes {
		votes = append(votes, v.Vote)
	}
	return votes
}

// committed returns the values of recovery.Seen.Committed and OtherViews.
func (k *known) committed() (newest synod.TxID, otherViews []synod.TxID) {
	var byView shownTxs
	for _, m := range k.marks {
		if k.hasSettled(m) || m.tx.IsZero() {
			continue
		}
		byView = byView.with(shownTx{TxID: m.tx})
		if m.tx.SeqNo > newest.SeqNo {
			newest = m.tx
		}
	}
	for _, tx := range byView {
		if tx.TxID.View != newest.View {
			otherViews = append(otherViews, tx.TxID)
		}
	}
	return newest, otherViews
}

// ForReview returns what signing.Judge reads of the directory.
func (d Dir) ForReview() signing.State { return signing.State{Seen: d.Seen, Rows: d.Rows} }

// fileKey checks a key that becomes a file's name, because a node may have chosen it.
func fileKey(key string) (string, error) {
	id, err := trusted.ParseFingerprint(key)
	if err != nil {
		return "", fmt.Errorf("the service's key: %w", err)
	}
	return id.Fingerprint(), nil
}

// keyOf returns the key of the first service in a PEM text.
func keyOf(certificate []byte) (string, error) {
	services, err := trusted.ParseList(certificate)
	if err != nil {
		return "", err
	}
	return services[0].Fingerprint(), nil
}

// isAbsent is also true in a home that the user cannot enter, as service accounts often have.
func isAbsent(file string) bool {
	_, err := os.Lstat(file)
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.ENOTDIR)
}

func (d Dir) memoryFile(key string) string { return d.Path("seen", key+".json") }

func (d Dir) memory(key string) (*memory, error) {
	file := d.memoryFile(key)
	if isAbsent(file) {
		return &memory{Version: memoryVersion}, nil
	}
	m := &memory{}
	err := readJSON(file, m)
	if err != nil {
		return nil, err
	}
	if m.Version != memoryVersion {
		return nil, fmt.Errorf("%s has version %d, want %d: use the release that wrote it, or remove it", file, m.Version, memoryVersion)
	}
	return m, nil
}

// change needs the directory's lock.
func (d Dir) change(key string, change func(*memory)) error {
	key, err := fileKey(key)
	if err != nil {
		return err
	}
	m, err := d.memory(key)
	if err != nil {
		return err
	}
	change(m)
	return writeJSON(d.memoryFile(key), m)
}

func readJSON(file string, into any) error {
	text, err := textfile.Read(file)
	if err == nil {
		err = textfile.UnmarshalUnique(text, into)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w: restore the file, or remove it", file, err)
	}
	return nil
}

package state

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"

	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/consortium/recovery"
	"synod/internal/store/founding"
)

// FoundingPath is where a node serves its founding statement and the anchor.
const FoundingPath = "/node/founding"

// FetchFoundings returns a node's founding statement, with those of earlier recoveries. It does not verify them.
func FetchFoundings(ctx context.Context, cl *client.Client) (founding.Answer, error) {
	var answer founding.Answer
	_, err := cl.Get(ctx, FoundingPath+"?earlier=true", &answer)
	return answer, err
}

// FetchFoundingsAfter is FetchFoundings for a caller that knows the history up to a key. The node may leave that part out.
func FetchFoundingsAfter(ctx context.Context, cl *client.Client, key string) (founding.Answer, error) {
	var answer founding.Answer
	_, err := cl.Get(ctx, FoundingPath+"?earlier=true&after="+url.QueryEscape(key), &answer)
	return answer, err
}

// EarlierKeys returns the keys that a node says its service has had, newest first.
func EarlierKeys(ctx context.Context, cl *client.Client) ([]string, error) {
	present, err := keyOf(cl.ServiceCertificate())
	if err != nil {
		return nil, err
	}
	answer, err := FetchFoundings(ctx, cl)
	if err != nil {
		return nil, err
	}
	keys := recovery.NewOffer(present, &answer, nil).Path()
	for i, key := range keys {
		keys[i], err = fileKey(key)
		if err != nil {
			return nil, err
		}
	}
	return keys, nil
}

// AnchorFile returns the file with the anchor of the service that has a key, or "" if the user
// has no directory for it. Each key has its own file, so no service replaces another's anchor.
func (d Dir) AnchorFile(key string) string {
	return d.Path("anchors", key+".json")
}

// ReadAnchor reads an anchor's file.
func ReadAnchor(file string) (*founding.Anchor, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("read the file with the last transaction that you have seen: %w", err)
	}
	a := &founding.Anchor{}
	if err := textfile.UnmarshalUnique(text, a); err != nil {
		return nil, fmt.Errorf("read the file with the last transaction that you have seen, %s: %w: restore the file, or remove it", file, err)
	}
	if a.Version == 0 {
		return nil, fmt.Errorf("%s is not a file for --anchor: it has no version. Your commands save such files in synod/anchors, below XDG_STATE_HOME or ~/.local/state", file)
	}
	if a.Version != founding.AnchorVersion {
		return nil, fmt.Errorf("%s has version %d, want %d: use the release that wrote the file, or remove the file", file, a.Version, founding.AnchorVersion)
	}
	return a, nil
}

// Anchor returns the anchor of the service that has a key, or nil if there is none.
func (d Dir) Anchor(key string) (*founding.Anchor, error) {
	file := d.AnchorFile(key)
	if isAbsent(file) {
		return nil, nil
	}
	return ReadAnchor(file)
}

// SaveAnchor saves an anchor, unless the saved one is newer, or is lost by the service. current
// is the statement that the anchor names. The anchor of a checked recovery also says that the member accepts its loss.
func (d Dir) SaveAnchor(ctx context.Context, a *founding.Anchor, current *founding.Statement) error {
	return d.locked(ctx, func() error {
		if a.IsOfApproval() && current != nil && current.Previous != nil && current.Previous.ServiceKey != a.ServiceKey {
			err := d.approve(a, current.Previous.ServiceKey)
			if err != nil {
				return err
			}
		}
		err := d.beginBaseline(a)
		if err != nil {
			return err
		}
		return d.saveAnchor(a, current)
	})
}

// beginBaseline comes before the anchor is saved. Without its file, the baseline would follow each anchor.
func (d Dir) beginBaseline(a *founding.Anchor) error {
	return d.changeBaseline(a.ServiceKey, func(b *recovery.Baseline) error {
		if isOnHardware(a, *b) {
			b.Begin(a.Tables)
		}
		return nil
	})
}

func (d Dir) saveAnchor(a *founding.Anchor, current *founding.Statement) error {
	file := d.AnchorFile(a.ServiceKey)
	old, err := d.Anchor(a.ServiceKey)
	switch {
	case err != nil:
		return err
	case old == nil:
	case old.Statement == a.Statement:
		if a.Committed.SeqNo <= old.Committed.SeqNo {
			return nil
		}
	case current == nil || current.Previous == nil:
		return fmt.Errorf("the service has lost the founding statement that you saw last; to accept that, remove %s", file)
	default: // a resume, which no member checks
		if loss := current.Previous.Lacks(old); loss != nil {
			return fmt.Errorf("the service has resumed, but %w; to accept that, remove %s", loss, file)
		}
	}
	return writeJSON(file, a)
}

var errNoDirectory = errors.New("there is no home directory")

// NotSaved returns the warning for an error of SaveAnchor or Refresh.
func NotSaved(err error) string {
	if errors.Is(err, errNoJoinPolicy) {
		return err.Error() + ". To save it, run synod status"
	}
	advice := ""
	conflict, contradicts := errors.AsType[*ConflictError](err)
	if contradicts {
		advice = ": " + conflict.Advice()
	}
	if errors.As(err, new(*fs.PathError)) || errors.Is(err, errNoDirectory) {
		advice = ". Without it, you cannot notice that a recovery loses transactions: set XDG_STATE_HOME to a directory that you can write"
	}
	return fmt.Sprintf("the last transaction that you have seen was not saved: %s%s", err, advice)
}

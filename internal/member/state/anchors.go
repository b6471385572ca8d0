package state

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"time"

	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/servicefile"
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

// readAnchorFile reads the file of --anchor: that of a service, or an earlier release's file with only the anchor.
func readAnchorFile(file string) (*servicefile.File, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("read the file with the last transaction that you have seen: %w", err)
	}
	f, err := servicefile.Parse(text)
	if errors.Is(err, servicefile.ErrOnlyAnchor) {
		f = &servicefile.File{}
		err = textfile.UnmarshalUnique(text, &f.Anchor)
	}
	if err == nil && f.Anchor == nil {
		err = errors.New("it has no anchor")
	}
	if err != nil {
		return nil, fmt.Errorf("%s is not a file for --anchor: %w. A member's commands save such files in synod/services, below XDG_STATE_HOME or ~/.local/state", file, err)
	}
	return f, nil
}

// Anchor returns the anchor of the service that has a key, or nil if there is none.
func (d Dir) Anchor(key string) (*founding.Anchor, error) {
	m, err := d.memory(key)
	if err != nil {
		return nil, err
	}
	return m.Anchor, m.anchorDamage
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
		return d.change(a.ServiceKey, func(m *memory) error { return m.advanceAnchor(a, current) })
	})
}

func (m *memory) advanceAnchor(a *founding.Anchor, current *founding.Statement) error {
	switch {
	case m.anchorDamage != nil:
		return m.anchorDamage
	case m.Anchor == nil:
	case m.Anchor.Statement == a.Statement:
		if !servicefile.IsLater(a, m.Anchor) {
			m.beginBaseline(a)
			return nil
		}
	case current == nil || current.Previous == nil:
		return &ConflictError{Reason: "the service has lost the founding statement that you saw last", Lost: uint64(m.Anchor.Committed.SeqNo), OfMember: true}
	default: // a resume, which no member checks
		loss := current.Previous.Lacks(m.Anchor)
		if loss != nil {
			return &ConflictError{Reason: "the service has resumed, but " + loss.Error(), Lost: loss.Lost, OfMember: true}
		}
	}
	m.beginBaseline(a)
	m.Anchor = a
	if servicefile.IsLater(a, m.Newest) {
		m.At = time.Now().UTC()
	}
	return nil
}

func (m *memory) beginBaseline(a *founding.Anchor) {
	if isOnHardware(a, m.Baseline) {
		m.Baseline.Begin(a.Tables)
	}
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
